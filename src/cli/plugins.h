// Runs Docker CLI plugins, such as buildx. A plugin is an executable named docker-NAME in one of Docker's
// plugin directories.
#pragma once
#include "client/config.h"

namespace panal::cli {

// Runs the plugin of that name with all the arguments and exits with its exit code. Returns if there is no
// valid plugin of that name.
void run_plugin(const std::string& name, std::vector<std::string> args, const client::Config& config);

}  // namespace panal::cli
