// Loads a stack from a Compose file that was submitted through the web UI. The file has no access to the
// files, environment or home directory of the machine that loads it. References to files are rejected, and
// variables must come with the upload.
#pragma once
#include "compose/project.h"

namespace panal::compose {

struct UploadedFile {
  std::string text;
  std::string stack;  // the stack name
  Variables values;   // the variables that the user entered
};

// Fails with `kForbidden` if the text refers to a file, which only `panal stack deploy` can read.
Result<Project> load_upload(const UploadedFile& upload);

}  // namespace panal::compose
