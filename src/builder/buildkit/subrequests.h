// Formats the results of frontend subrequests, which inspect a Dockerfile without building it (`--check`,
// `--call`). The JSON is that of BuildKit's Dockerfile frontend, and the client prints it.
#pragma once
#include <map>
#include <string>

#include "dockerfile/lint/lint.h"
#include "dockerfile/outline.h"

namespace panal {

// The result metadata: "result.json" and related keys.
using SubrequestResult = std::map<std::string, std::string>;

struct DockerfileText {
  std::string name, text;
  std::map<int, int> last_lines = {};  // by the first line of each instruction
  int last_line_of(int line) const {
    const auto it = last_lines.find(line);
    return it == last_lines.end() ? line : it->second;
  }
};

SubrequestResult lint_result(const std::vector<LintWarning>& warnings, const DockerfileText& source);
SubrequestResult outline_result(const Outline& outline, const DockerfileText& source);
SubrequestResult targets_result(const std::vector<TargetEntry>& targets, const DockerfileText& source);
// Lists the supported subrequests.
SubrequestResult describe_subrequests();

}  // namespace panal
