// What a client asks of a Dockerfile instead of building it (`--check`, `--call`), as BuildKit's frontend
// answers: JSON that the client prints.
#pragma once
#include <map>
#include <string>

#include "dockerfile/lint/lint.h"
#include "dockerfile/outline.h"

namespace panal {

/// "result.json" and what stands beside it.
using KitAnswer = std::map<std::string, std::string>;

struct KitSource {
  std::string name, text;        // of the Dockerfile
  std::map<int, int> ends = {};  // of its instructions, by their first lines
  int end_of(int line) const {
    const auto it = ends.find(line);
    return it == ends.end() ? line : it->second;
  }
};

KitAnswer answer_checks(const std::vector<LintWarning>& warnings, const KitSource& source);
KitAnswer answer_outline(const Outline& outline, const KitSource& source);
KitAnswer answer_targets(const std::vector<TargetEntry>& targets, const KitSource& source);
/// Which of these questions there are.
KitAnswer answer_questions();

}  // namespace panal
