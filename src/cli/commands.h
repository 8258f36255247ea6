// The command line's nouns. Each takes its words and returns an exit code; Docker's flags and output where
// Docker has the command.
#pragma once
#include <string>
#include <vector>

#include "cli/flags.h"
#include "client/config.h"

namespace panal {

using Words = std::vector<std::string>;

/// What the flags before the command say of the user's settings and of the engine.
struct Surroundings {
  std::string config;  // --config
  cli::EngineChoice engine;
};

int lab_command(const Words& words, const std::string& bin_dir, const Surroundings& around);
/// What may stand in place of the last word, a line each.
int complete_lab(Words words);

/// Prints the error as Docker's CLI does; 1, or 125 for a wrong command line.
int report(const Error& error);
int usage(const std::string& text);

/// Columns as wide as their widest cell plus three spaces.
std::string table_text(const std::vector<std::vector<std::string>>& rows);
void print_table(const std::vector<std::vector<std::string>>& rows);

}  // namespace panal
