#include "cli/command/session.h"

#include <signal.h>
#include <unistd.h>

#include <cstdio>

#include "base/terminal_text.h"
#include "base/text.h"

namespace panal::cli {

void print_escaped_line(const std::string& text) { std::puts(escape_control_characters(text).c_str()); }

void print_error(const std::string& message) {
  std::fflush(stdout);
  std::fprintf(stderr, "%s\n", escape_control_characters(message).c_str());
}

int print_errors(const std::vector<std::string>& errors) {
  for (const auto& error : errors) print_error(error);
  return errors.empty() ? 0 : 1;
}

// This signal handler ends the prompt's line and exits. A declined prompt is not a failure.
static void cancel_prompt(int) { ::_exit(::write(1, "\n", 1) == 1 ? 0 : 1); }

bool confirm(const std::string& question) {
  // An interrupt at the prompt declines it.
  const auto on_interrupt = ::signal(SIGINT, cancel_prompt);
  const auto on_terminate = ::signal(SIGTERM, cancel_prompt);
  std::printf("%s [y/N] ", question.c_str());
  std::fflush(stdout);
  std::string reply;
  for (int c = std::getchar(); c != EOF && c != '\n'; c = std::getchar()) reply += static_cast<char>(c);
  ::signal(SIGINT, on_interrupt);
  ::signal(SIGTERM, on_terminate);
  return trim(reply) == "y" || trim(reply) == "Y";
}

Result<int> for_each_argument(const Session& session,
                              const std::function<Result<>(const std::string&)>& action) {
  std::vector<std::string> errors;
  for (const auto& argument : session.args.positional) {
    if (const auto result = action(argument))
      std::puts(argument.c_str());
    else
      errors.push_back(result.error().message);
  }
  return print_errors(errors);
}

}  // namespace panal::cli
