// What the subcommands of `panal lab` share: their context, flag parsing and the report of a usage error.
#pragma once
#include <cstdio>
#include <string>
#include <vector>

#include "cli/command/parse.h"
#include "cli/lab_command.h"
#include "lab/lab.h"

namespace panal {

struct LabCommandContext {
  LabState& state;
  Lab& lab;
  std::string bin_dir;
  std::vector<std::string> argv;  // the arguments after the subcommand
  const GlobalOptions& globals;
};

inline Result<cli::Args> parse_lab_flags(const std::vector<std::string>& argv, cli::Flags flags) {
  std::string deprecation_notices;
  return cli::parse_args(argv, std::array{flags}, /*stop_at_positional=*/false, deprecation_notices);
}

// Prints the text and returns 125, the Docker CLI's exit code for a usage error.
inline int report_lab_usage(const std::string& text) {
  std::fprintf(stderr, "%s\n", text.c_str());
  return 125;
}

}  // namespace panal
