// Go's text/template language over JSON values, as used by --format and in service specs. It supports fields,
// variables, pipelines, functions, if, with, range, nested templates, comments and whitespace trimming. The
// work of an execution is bounded, so templates may come from untrusted input.
#pragma once
#include <functional>
#include <map>

#include "base/json.h"

namespace panal {

// A function that a template can call in addition to Go's built-ins. A name that starts with a dot is a
// method: `.Label "x"` calls ".Label" with the receiver as its first argument.
using TemplateFunction = std::function<Result<Json>(const std::vector<Json>& arguments)>;
using TemplateFunctions = std::map<std::string, TemplateFunction, std::less<>>;

struct TemplateNode;

// Controls what happens when a template selects a field that does not exist.
struct TemplateOptions {
  enum MissingField {
    kFieldError,      // Go's error for a struct without the field
    kKeyError,        // Go's error for a map with missingkey=error
    kErrorInRecords,  // an error in a record, no value in other objects
  };
  MissingField missing = kFieldError;
  std::string type_name;  // the Go type name that errors report
};

// The first key of an object that represents a Go struct. Such a record prints its values without their
// names.
inline constexpr std::string_view kTemplateRecord = "\x01";

class Template {
 public:
  // Errors have Go's form: "template: NAME:LINE: message".
  static Result<Template> parse(std::string name, std::string_view text, TemplateFunctions functions = {});
  // Executes the template. By default, a missing field is an error, while `index` yields "" for a missing
  // key.
  Result<std::string> run(const Json& data, const TemplateOptions& options = {}) const;

 private:
  std::string name_;
  TemplateFunctions functions_;
  std::shared_ptr<const std::vector<TemplateNode>> nodes_;
};

}  // namespace panal
