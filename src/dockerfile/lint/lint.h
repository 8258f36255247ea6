// Checks of a Dockerfile's style: rules of "Build checks" in the reference, by their names, conditions and
// words. The rules themselves: checks/.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "dockerfile/plan.h"

namespace panal {

struct LintWarning {
  std::string rule, text, description;
  int line = 0;
  std::string url() const;  // "": the rule has no page
};

/// What "# check=skip=A,B;error=true" and the build argument BUILDKIT_DOCKERFILE_CHECK say.
struct LintOptions {
  std::set<std::string> skip;          // "all": every rule
  std::set<std::string> experimental;  // rules that are off unless they are named; "all": every one
  bool error = false;                  // a warning ends the build
};
/// `argument` stands instead of what the file says, unless it is empty.
Result<LintOptions> resolve_lint_options(std::string_view dockerfile, std::string_view argument);

/// What a base image brings to the stages that begin with it.
struct LintImage {
  std::vector<std::string> env;  // "NAME=value"
  std::vector<std::string> on_build;
  bool has_shell = false;
  std::string platform;  // "linux/amd64"; "": not known
};

/// What a Dockerfile does not say itself. Where something is not known, no warning needs it.
struct LintContext {
  Variables globals;                // what FROM may name, as plan_build has it; empty: what the file says
  Variables build_args;             // --build-arg
  const BuildPlan* plan = nullptr;  // stages that it leaves out are not checked line by line; null: all are
  std::map<std::string, LintImage> images;  // by the name in FROM, variables expanded
  std::vector<std::string> ignore;          // lines of .dockerignore
};

/// In the order of the lines. `text` is what `file` was parsed from.
std::vector<LintWarning> lint_dockerfile(const Dockerfile& file, std::string_view text,
                                         const LintOptions& options, const LintContext& context = {});

}  // namespace panal
