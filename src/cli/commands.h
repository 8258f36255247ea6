// Entry points of `panal lab`, and the output functions that its commands share.
#pragma once
#include <string>
#include <vector>

#include "client/config.h"

namespace panal {

// The global flags that select the configuration directory and the daemon.
struct GlobalOptions {
  std::string config_dir;  // --config
  cli::ConnectionOptions connection;
};

int run_lab_command(const std::vector<std::string>& argv, const std::string& bin_dir,
                    const GlobalOptions& globals);
// Prints the completions of the last argument, one per line.
int complete_lab(std::vector<std::string> argv);

// Pads each column to its widest cell plus three spaces.
std::string format_table(const std::vector<std::vector<std::string>>& rows);
void print_table(const std::vector<std::vector<std::string>>& rows);

}  // namespace panal
