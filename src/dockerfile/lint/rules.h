// The internal interface of the linter. It declares the three groups of rules and the class that collects
// their warnings.
#pragma once
#include "dockerfile/lint/lint.h"

namespace panal {

// Collects the warnings of one Dockerfile and drops those of disabled rules.
class LintWarnings {
 public:
  LintWarnings(const DockerfileSource& source, const LintOptions& options);
  // Records a warning, unless its rule is disabled. `rule` must be a name from the table in lint.cc.
  // `line` is the instruction's first line, above which "# check=skip=..." may disable the rule. If
  // `reported_line` is set, the warning points there instead.
  void add(std::string_view rule, int line, std::string text, int reported_line = 0);
  // Suggestions are expensive, so only the first hundred are computed.
  bool can_suggest() const { return suggestion_count_ < 100; }
  // Returns the known name that is most similar to `name`, or "".
  std::string suggest_name(const std::string& name, const std::vector<std::string>& known);
  // Returns the keyword of the instruction on `line` in its original case.
  std::string written_keyword(int line) const;
  std::vector<LintWarning> take();

 private:
  const LintOptions& options_;
  std::map<int, LintOptions> line_options_;  // by the instruction's first line
  std::map<int, std::string> written_keywords_;
  std::vector<LintWarning> warnings_;
  int suggestion_count_ = 0;
};

// Returns the variables that FROM may use. Unless `context` provides them, they come from the file and the
// host platform.
Variables lint_globals(const Dockerfile& file, const LintContext& context);

// Checks keyword casing, stage names and description comments.
void check_casing_and_naming(const Dockerfile& file, const DockerfileSource& source, LintWarnings& warnings);
// Checks the base image and platform of each stage.
void check_base_images(const Dockerfile& file, const LintContext& context, LintWarnings& warnings);
// Checks the instructions of each stage against the variables in scope.
void check_steps(const Dockerfile& file, const LintContext& context, LintWarnings& warnings);

}  // namespace panal
