#include "cli/format/problems.h"

#include <algorithm>

#include "base/terminal_text.h"

namespace panal::cli {

std::string problem_line(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  return escape_control_characters(text);
}

std::string format_fix(const Problem& problem) {
  std::string out = problem_line("  Fix: " + problem.fix);
  // The line is a comment, so that the block can be pasted into a shell.
  if (!problem.commands.empty() && problem.run_on != problem.node)
    out += problem.run_on.empty() ? "\n    # on a manager" : "\n    # on " + problem_line(problem.run_on);
  for (const auto& command : problem.commands) out += "\n    " + problem_line(command);
  return out;
}

}  // namespace panal::cli
