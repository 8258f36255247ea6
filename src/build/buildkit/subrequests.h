// What a client asks of a Dockerfile instead of building it (`--check`, `--call`), as BuildKit's frontend
// answers: JSON that the client prints.
#pragma once
#include <map>
#include <string>

#include "dockerfile/lint/lint.h"
#include "dockerfile/outline.h"

namespace panal {

/// "result.json" and what stands beside it.
using SubrequestResult = std::map<std::string, std::string>;

struct DockerfileText {
  std::string name, text;              // of the Dockerfile
  std::map<int, int> last_lines = {};  // of its instructions, by their first lines
  int last_line_of(int line) const {
    const auto it = last_lines.find(line);
    return it == last_lines.end() ? line : it->second;
  }
};

SubrequestResult lint_result(const std::vector<LintWarning>& warnings, const DockerfileText& source);
SubrequestResult outline_result(const Outline& outline, const DockerfileText& source);
SubrequestResult targets_result(const std::vector<TargetEntry>& targets, const DockerfileText& source);
/// Which of these questions there are.
SubrequestResult describe_subrequests();

}  // namespace panal
