#include "sys/process/find_program.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

#include "base/text.h"

namespace panal {

static bool is_executable_file(const std::string& path) {
  struct stat info;
  return ::stat(path.c_str(), &info) == 0 && S_ISREG(info.st_mode) && ::access(path.c_str(), X_OK) == 0;
}

std::string find_program(const std::string& program) {
  if (program.contains('/')) return is_executable_file(program) ? program : "";
  const char* path = std::getenv("PATH");
  for (const auto& dir : split(path ? path : "", ':'))
    if (!dir.empty() && is_executable_file(dir + "/" + program)) return dir + "/" + program;
  return "";
}

std::string required_program_path(const std::string& name) {
  // The PATH of users other than root lacks /usr/sbin.
  for (const std::string& candidate : {"/usr/bin/" + name, name, "/usr/sbin/" + name})
    if (std::string path = find_program(candidate); !path.empty()) return path;
  return "/usr/bin/" + name;
}

}  // namespace panal
