// The entry points of `panal lab`. src/lab/ is a higher layer that defines them, and only main() calls them.
#pragma once
#include <string>
#include <vector>

#include "client/config.h"

namespace panal {

// The global flags that select the configuration directory and the daemon.
struct GlobalOptions {
  std::string config_dir;  // --config
  client::ConnectionOptions connection;
};

int run_lab_command(const std::vector<std::string>& argv, const std::string& bin_dir,
                    const GlobalOptions& globals);
// Prints the completions of the last argument, one per line.
int complete_lab(std::vector<std::string> argv);

}  // namespace panal
