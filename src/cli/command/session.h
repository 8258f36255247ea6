// What a command gets: its words, the user's settings, the engine.
#pragma once
#include <memory>
#include <string>

#include "cli/command/command.h"
#include "client/config.h"

namespace panal::cli {

struct Session {
  std::string program;  // as it was called: "panal", or "docker" by a link or a copy
  std::string typed;    // "panal ps"
  std::string folder;   // where Panal's programs are
  const Command& command;
  Args args;
  Config config;
  EngineChoice choice;
  Engine engine;
};

/// Prints an error as Docker's clients do; what it holds is shown, not obeyed.
void complain(const std::string& message);
/// Asks on stdout; true for "y" alone. No terminal and no answer: false.
bool confirmed(const std::string& question);
/// Runs something for each word: names on stdout as it goes, errors at the end, 1 if there were any.
Result<int> for_each_word(const Session& s, const std::function<Result<>(const std::string&)>& one);

}  // namespace panal::cli
