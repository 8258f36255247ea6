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
  if (problem.commands.empty()) return out;
  // These lines are comments, so that the block can be pasted into a shell.
  if (problem.remedy == Remedy::kStartNode)
    out += "\n    # only if " + (problem.node.empty() ? "the managers" : problem_line(problem.node)) +
           " will not return";
  if (problem.run_on != problem.node)
    out += problem.run_on.empty() ? "\n    # on a manager" : "\n    # on " + problem_line(problem.run_on);
  for (const auto& command : problem.commands) out += "\n    " + problem_line(command);
  return out;
}

}  // namespace panal::cli
