// A compose file that came as text alone, from a page: it has no folder around it, and sees no file, variable
// or home of the machine that reads it. What names a file is refused; what asks for a variable is asked back.
#pragma once
#include <optional>

#include "compose/project.h"

namespace panal::compose {

struct UploadedFile {
  std::string text;
  std::string stack;  // its name
  Variables values;   // that the sender gives
};

/// A variable that the text wants, "${NAME}" or "environment: [NAME]".
struct UploadVariable {
  std::string name;
  std::optional<std::string> default_value;  // what the text has in its place; none: it needs a value
  bool is_missing = false;                   // it needs one, and none was given
  bool is_secret = false;                    // the content of a secret
};

/// In the order of the text. None if it is no YAML: loading it says why.
std::vector<UploadVariable> list_upload_variables(const UploadedFile& upload);

/// `kForbidden`: the text names a file, which only a command on its own machine can find.
Result<Project> load_upload(const UploadedFile& upload);

/// What is said about a place in the text.
struct Diagnostic {
  std::string message;
  int line = 0, column = 0;  // 0: about no place
};
Diagnostic parse_diagnostic(const std::string& message);

}  // namespace panal::compose
