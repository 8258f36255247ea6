// Lints a Dockerfile. The rules have the names, conditions and messages of "Build checks" in Docker's
// reference, and the *_rules.cc files implement them.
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
  std::string url() const;  // "" if the rule is not documented
};

// The settings from "# check=skip=A,B;error=true" or the build argument BUILDKIT_DOCKERFILE_CHECK.
struct LintOptions {
  std::set<std::string> skip;          // "all" skips every rule that is not experimental
  std::set<std::string> experimental;  // experimental rules to enable, or "all"
  bool error = false;                  // a warning fails the build
};
// A non-empty `argument` replaces the directive in the Dockerfile.
Result<LintOptions> resolve_lint_options(std::string_view dockerfile, std::string_view argument);

// What a stage inherits from its base image.
struct LintImage {
  std::vector<std::string> env;  // "NAME=value"
  std::vector<std::string> on_build;
  bool has_shell = false;  // the image sets SHELL, so CMD and ENTRYPOINT in shell form cause no warning
  std::string platform;    // such as "linux/amd64"; "" if unknown
};

// Information from outside the Dockerfile. A rule is skipped if the information that it needs is missing.
struct LintContext {
  Variables globals;                        // the variables for FROM; if empty, derived from the file
  Variables build_args;                     // --build-arg
  const BuildPlan* plan = nullptr;          // limits the step rules to needed stages; null checks all
  std::map<std::string, LintImage> images;  // by the expanded name in FROM
  std::vector<std::string> ignore;          // lines of .dockerignore
};

// Returns the warnings in line order. `text` is the source of `file`.
std::vector<LintWarning> lint_dockerfile(const Dockerfile& file, std::string_view text,
                                         const LintOptions& options, const LintContext& context = {});

}  // namespace panal
