// Writes a file that the user names as a command's output. The file appears complete or not at all.
#pragma once
#include <functional>
#include <string>

#include "base/result.h"

namespace panal::cli {

// Calls `write` with a temporary file beside `path` and renames that file into place if `write` succeeds.
// Only a regular file is replaced; a symbolic link to one stays a link. Any other kind of file is an error.
Result<> write_output_file(const std::string& path, int mode, const std::function<Result<>(int fd)>& write);

}  // namespace panal::cli
