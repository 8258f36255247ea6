// Templates as Docker's clients and services write them: Go's text/template on JSON values. Fields,
// variables, pipelines, functions, if, with, range, templates that call others, comments and trimmed blanks.
// Include in .cc files only.
#pragma once
#include <functional>
#include <map>

#include "base/json.h"

namespace panal {

/// What a template may call beside Go's own functions. A name that begins with a dot is a method: for
/// `.Label "x"` it is ".Label", and its first argument is what stands before the dot.
using TemplateFunction = std::function<Result<Json>(const std::vector<Json>& arguments)>;
using TemplateFunctions = std::map<std::string, TemplateFunction, std::less<>>;

struct TemplateNode;

/// What a template finds where its data has nothing.
struct TemplateOptions {
  enum MissingField {
    kFieldError,      // an error: Go's, of a type without that field
    kKeyError,        // an error: Go's, of a map without that key, when maps must have all
    kErrorInRecords,  // an error in a record (kTemplateRecord), nothing in any other object
  };
  MissingField missing = kFieldError;
  std::string type_name;  // of the data, as errors name it
};

/// The first member of an object that stands for one of Go's structs: it prints as its values, without names.
inline constexpr std::string_view kTemplateRecord = "\x01";

class Template {
 public:
  /// Errors have Go's form: "template: NAME:LINE: what".
  static Result<Template> parse(std::string name, std::string_view text, TemplateFunctions functions = {});
  /// A field that `data` does not have is an error, an index that it does not have is nothing.
  Result<std::string> run(const Json& data, const TemplateOptions& options = {}) const;

 private:
  std::string name_;
  TemplateFunctions functions_;
  std::shared_ptr<const std::vector<TemplateNode>> nodes_;
};

}  // namespace panal
