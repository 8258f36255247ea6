#include "cli/files/input_file.h"

#include <fcntl.h>
#include <unistd.h>

namespace panal::cli {

Result<Fd> open_input(const std::string& file) {
  Fd fd(file.empty() || file == "-" ? ::dup(0) : ::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return fail(sys_error(errno, "open", file));
  return fd;
}

}  // namespace panal::cli
