// The command line's nouns. Each takes its words and returns an exit code; Docker's flags and output where
// Docker has the command.
#pragma once
#include <string>
#include <vector>

#include "cli/flags.h"
#include "client/config.h"

namespace panal {

using Argv = std::vector<std::string>;

/// What the flags before the command say of the user's settings and of the engine.
struct GlobalOptions {
  std::string config_dir;  // --config
  cli::ConnectionOptions connection;
};

int run_lab_command(const Argv& argv, const std::string& bin_dir, const GlobalOptions& globals);
/// What may stand in place of the last word, a line each.
int complete_lab(Argv argv);

/// Prints the error as Docker's CLI does; 1, or 125 for a wrong command line.
int report_error(const Error& error);
int report_usage(const std::string& text);

/// Columns as wide as their widest cell plus three spaces.
std::string format_table(const std::vector<std::vector<std::string>>& rows);
void print_table(const std::vector<std::vector<std::string>>& rows);

}  // namespace panal
