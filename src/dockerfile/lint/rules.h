// The rules of lint.h, by what they look at, and the warnings that they make.
#pragma once
#include "dockerfile/lint/lint.h"

namespace panal {

/// "skip=A,B;error=true;experimental=C".
Result<LintOptions> parse_lint_options(std::string_view text);
/// The value of a comment "check=..."; "" when it is another one.
std::string_view check_directive_value(std::string_view comment);

/// The warnings of one Dockerfile, without those that it or its builder does not want.
class LintWarnings {
 public:
  LintWarnings(const DockerfileSource& source, const LintOptions& options);
  /// `line`: of the instruction, above which "# check=skip=..." may stand; `shown`: where the fault is, when
  /// that is another one.
  void add(std::string_view rule, int line, std::string text, int reported_line = 0);
  /// Whether meant() has an answer still: only for the first hundred, since it costs.
  bool can_suggest() const { return suggestion_count_ < 100; }
  /// What was probably meant by a variable's name.
  std::string suggest_name(const std::string& name, const std::vector<std::string>& known);
  /// An instruction's name as it is written.
  std::string written_keyword(int line) const;
  std::vector<LintWarning> take();

 private:
  const LintOptions& options_;
  std::map<int, LintOptions> line_options_;  // by the instruction's line
  std::map<int, std::string> written_keywords_;
  std::vector<LintWarning> warnings_;
  int suggestion_count_ = 0;
};

/// What FROM may name, with its values; what `facts` does not know is what the file and this machine say.
Variables lint_globals(const Dockerfile& file, const LintContext& context);

/// How words are written: their case, names of stages, comments above them.
void check_text(const Dockerfile& file, const DockerfileSource& source, LintWarnings& warnings);
/// The bases of stages and their platforms.
void check_bases(const Dockerfile& file, const LintContext& context, LintWarnings& warnings);
/// Each stage's instructions, with the variables that they see.
void check_steps(const Dockerfile& file, const LintContext& context, LintWarnings& warnings);

}  // namespace panal
