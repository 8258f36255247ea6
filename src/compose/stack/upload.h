// Loads a stack from a Compose file that was submitted through the web UI. The file has no access to the
// files, environment or home directory of the machine that loads it. References to files are rejected, and
// variables must come with the upload.
#pragma once
#include <optional>

#include "compose/project.h"

namespace panal::compose {

struct UploadedFile {
  std::string text;
  std::string stack;  // the stack name
  Variables values;   // the variables that the user entered
};

// A variable that the file uses, as in "${NAME}" or "environment: [NAME]".
struct UploadVariable {
  std::string name;
  std::optional<std::string> default_value;  // nullopt if the variable is required
  bool is_missing = false;                   // required, but not provided
  bool is_secret = false;                    // provides the content of a secret
};

// For each document, returns the interpolated variables in order of appearance, then those that secrets and
// configs name, and then the bare names in `environment`. The result is empty for invalid YAML, which
// load_upload() reports.
std::vector<UploadVariable> list_upload_variables(const UploadedFile& upload);

// Fails with `kForbidden` if the text refers to a file, which only `panal stack deploy` can read.
Result<Project> load_upload(const UploadedFile& upload);

// An error message with its position in the uploaded text.
struct Diagnostic {
  std::string message;
  int line = 0, column = 0;  // 0 if the error has no position
};
Diagnostic parse_diagnostic(const std::string& message);

}  // namespace panal::compose
