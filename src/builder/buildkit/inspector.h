// Lints the Dockerfile of an open build, and runs the subrequests that inspect it instead of building it. It
// pulls no image and changes nothing.
#pragma once
#include "builder/build.h"
#include "builder/buildkit/frontend_options.h"
#include "builder/buildkit/subrequests.h"

namespace panal {

class DockerfileInspector {
 public:
  // `ignore` holds the lines of .dockerignore.
  DockerfileInspector(const Build& build, const Images& images, const FrontendOptions& options,
                      DockerfileText source, std::vector<std::string> ignore)
      : build_(build),
        images_(images),
        options_(options),
        source_(std::move(source)),
        ignore_(std::move(ignore)) {}

  // Returns the lint warnings for a build. They become an error if the Dockerfile or the client has set
  // error=true.
  Result<std::vector<LintWarning>> lint_for_build() const;
  Result<SubrequestResult> run_subrequest(const std::string& name) const;

 private:
  Result<LintOptions> lint_options() const;
  std::vector<LintWarning> lint(const LintOptions& options) const;
  std::optional<LintImage> local_base_image(const StagePlan& stage) const;
  Variables build_args() const;

  const Build& build_;
  const Images& images_;
  const FrontendOptions& options_;
  DockerfileText source_;
  std::vector<std::string> ignore_;
};

}  // namespace panal
