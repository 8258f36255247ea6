// Entry points of `panal lab`, and the output functions that its commands share.
#pragma once
#include <string>
#include <vector>

#include "cli/flags.h"
#include "client/config.h"

namespace panal {

using Argv = std::vector<std::string>;

// The global flags that select the configuration directory and the daemon.
struct GlobalOptions {
  std::string config_dir;  // --config
  cli::ConnectionOptions connection;
};

int run_lab_command(const Argv& argv, const std::string& bin_dir, const GlobalOptions& globals);
// Prints the completions of the last argument, one per line.
int complete_lab(Argv argv);

// Prints the error to stderr and returns exit code 1.
int report_error(const Error& error);
int report_usage(const std::string& text);

// Pads each column to its widest cell plus three spaces.
std::string format_table(const std::vector<std::vector<std::string>>& rows);
void print_table(const std::vector<std::vector<std::string>>& rows);

}  // namespace panal
