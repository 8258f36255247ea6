#include "cli/command/session.h"

#include <signal.h>
#include <unistd.h>

#include <cstdio>

#include "cli/format/values.h"

namespace panal::cli {

void complain(const std::string& message) { std::fprintf(stderr, "%s\n", harmless(message).c_str()); }

static void cancel_prompt(int) { ::_exit(::write(1, "\n", 1) == 1 ? 0 : 1); }

bool confirmed(const std::string& question) {
  // An interrupt at the prompt declines it.
  const auto on_interrupt = ::signal(SIGINT, cancel_prompt);
  const auto on_terminate = ::signal(SIGTERM, cancel_prompt);
  std::printf("%s [y/N] ", question.c_str());
  std::fflush(stdout);
  std::string answer;
  for (int c = std::getchar(); c != EOF && c != '\n'; c = std::getchar()) answer += static_cast<char>(c);
  ::signal(SIGINT, on_interrupt);
  ::signal(SIGTERM, on_terminate);
  return trim(answer) == "y" || trim(answer) == "Y";
}

Result<int> for_each_word(const Session& s, const std::function<Result<>(const std::string&)>& one) {
  std::vector<std::string> errors;
  for (const auto& word : s.args.words) {
    if (const auto done = one(word))
      std::puts(word.c_str());
    else
      errors.push_back(done.error().message);
  }
  std::fflush(stdout);
  for (const auto& error : errors) complain(error);
  return errors.empty() ? 0 : 1;
}

}  // namespace panal::cli
