#include "cli/system/client_version.h"

#include <cerrno>

#include "base/version.h"
#include "model/api_version.h"

namespace panal::cli {

bool is_called_as_docker() {
  const std::string_view name = program_invocation_short_name;
  return name == "docker" || name == "docker-compose";
}

std::string client_version() { return is_called_as_docker() ? kDockerCliRelease : kVersion; }

std::string version_line() {
  if (!is_called_as_docker()) return "Panal version " + client_version();
  return "Docker version " + client_version() + ", build Panal-" + kVersion;
}

}  // namespace panal::cli
