// Defines the state that a command runs with: its parsed arguments, the user's configuration and the API
// client. Also declares the prompts and error output that all commands share.
#pragma once
#include <memory>
#include <string>

#include "cli/command/command.h"
#include "client/config.h"

namespace panal::cli {

struct Session {
  std::string program;       // "panal", or "docker" if invoked under that name
  std::string command_path;  // as the user typed it, such as "panal ps"
  std::string bin_dir;       // the directory of Panal's executables
  const Command& command;
  Args args;
  client::Config config;
  client::ConnectionOptions connection;
  client::Client client;
};

// These print a line to stdout and to stderr, with control characters escaped.
void print_escaped_line(const std::string& text);
void print_error(const std::string& message);
// Prints the errors after all pending output. Returns exit code 1 if there are any, and 0 otherwise.
int print_errors(const std::vector<std::string>& errors);
// Prompts on stdout and returns true if the user enters "y" or "Y". End of input counts as no. SIGINT or
// SIGTERM at the prompt exits the process with code 0.
bool confirm(const std::string& question);
// Calls `action` for each positional argument and prints the argument if it succeeds. Prints all errors at
// the end, and returns exit code 1 if there were any.
Result<int> for_each_argument(const Session& session,
                              const std::function<Result<>(const std::string&)>& action);

}  // namespace panal::cli
