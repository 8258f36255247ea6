#include "sys/process/find_program.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "base/fd.h"
#include "base/text.h"
#include "sys/process/program_version.h"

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

std::string find_bundled_program(const std::string& name) {
  std::error_code error;
  const auto directory = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  const bool is_archive = !error && exists(directory.parent_path() / "PACKAGES");
  return is_archive ? find_program(directory / name) : "";
}

static std::string find_host_program(const std::string& name) {
  // The PATH of users other than root lacks /usr/sbin.
  for (const std::string& candidate : {"/usr/bin/" + name, name, "/usr/sbin/" + name})
    if (std::string path = find_program(candidate); !path.empty()) return path;
  return "";
}

std::string required_program_path(const std::string& name) {
  const std::string bundled = find_bundled_program(name);
  const std::string host = find_host_program(name);
  if (host.empty()) return bundled.empty() ? "/usr/bin/" + name : bundled;
  const bool uses_host_copy =
      bundled.empty() || name == "nft" || (name == "haproxy" && version_problem(host).empty());
  return uses_host_copy ? host : bundled;
}

}  // namespace panal
