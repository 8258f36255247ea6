// Opens a file that the user names as a command's input.
#pragma once
#include <string>

#include "base/fd.h"

namespace panal::cli {

// An empty name and "-" stand for stdin.
Result<Fd> open_input(const std::string& file);

}  // namespace panal::cli
