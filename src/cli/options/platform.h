// Selects the platform of the images that a command pulls, builds or runs.
#pragma once
#include "cli/command/command.h"
#include "client/config.h"

namespace panal::cli {

// Returns --platform or DOCKER_DEFAULT_PLATFORM. An empty result selects the daemon's platform.
inline std::string resolve_platform(const Args& args) {
  return args.has("platform") ? args.get("platform") : client::get_env("DOCKER_DEFAULT_PLATFORM");
}

}  // namespace panal::cli
