// What a command gets: its words, the user's settings, the engine.
#pragma once
#include <memory>
#include <string>

#include "cli/command/command.h"
#include "client/config.h"

namespace panal::cli {

struct Session {
  std::string program;       // as it was called: "panal", or "docker" by a link or a copy
  std::string command_path;  // "panal ps"
  std::string bin_dir;       // where Panal's programs are
  const Command& command;
  Args args;
  Config config;
  ConnectionOptions connection;
  Client client;
};

/// Prints an error as Docker's clients do; what it holds is shown, not obeyed.
void print_error(const std::string& message);
/// Asks on stdout; true for "y" alone. No terminal and no answer: false.
bool confirm(const std::string& question);
/// Runs something for each word: names on stdout as it goes, errors at the end, 1 if there were any.
Result<int> for_each_argument(const Session& session,
                              const std::function<Result<>(const std::string&)>& action);

}  // namespace panal::cli
