#include "builder/buildkit/inspector.h"

#include "base/text.h"

namespace panal {

Variables DockerfileInspector::build_args() const {
  return [this](const std::string& name) {
    const auto it = options_.find("build-arg:" + name);
    return it == options_.end() ? std::nullopt : std::optional(it->second);
  };
}

// Returns the options of the Dockerfile's "# check=" directive, or those of the build argument that replaces
// it.
Result<LintOptions> DockerfileInspector::lint_options() const {
  return resolve_lint_options(source_.text, frontend_option(options_, "build-arg:BUILDKIT_DOCKERFILE_CHECK"));
}

// Describes the stage's base image if it is present. Its platform is unknown if the build will pull another
// one.
std::optional<LintImage> DockerfileInspector::local_base_image(const StagePlan& stage) const {
  const auto local = images_.resolve(stage.base);
  if (!local) return std::nullopt;
  std::optional<ImagePlatform> platform = build_.platform();
  if (const auto own = parse_platform(stage.platform); own && !stage.platform.empty()) platform = *own;
  const auto variant = platform ? images_.catalog().select_platform(*local, *platform) : *local;
  const ContainerConfig& config = variant.value_or(*local).image->config;
  return LintImage{config.env, config.on_build, !config.shell.empty(),
                   variant ? variant->platform().text() : ""};
}

std::vector<LintWarning> DockerfileInspector::lint(const LintOptions& options) const {
  LintContext context{.globals = build_.arguments().globals(), .build_args = build_args(), .ignore = ignore_};
  // With a plan, the linter checks only the stages that the build needs. A subrequest, which sets
  // "requestid", checks every stage unless it has a --target.
  if (frontend_option(options_, "requestid").empty() || !frontend_option(options_, "target").empty())
    context.plan = &build_.plan();
  // The linter sees only local base images, because a warning does not justify a pull.
  for (const auto& stage : build_.plan().stages) {
    const auto image = local_base_image(stage);
    if (!image) continue;
    // Stages that use different variants of one image share an entry.
    LintImage& entry = context.images.try_emplace(stage.base, *image).first->second;
    if (entry.platform != image->platform) entry.platform.clear();
  }
  return lint_dockerfile(build_.file(), source_.text, options, context);
}

Result<std::vector<LintWarning>> DockerfileInspector::lint_for_build() const {
  TRY(const LintOptions options, lint_options());
  auto warnings = lint(options);
  if (!options.error || warnings.empty()) return warnings;
  std::set<std::string> rules;
  for (const auto& warning : warnings) rules.insert(warning.rule);
  return fail(Code::kInvalid, "lint violation found for rules: " +
                                  join(std::vector<std::string>(rules.begin(), rules.end()), ", "));
}

Result<SubrequestResult> DockerfileInspector::run_subrequest(const std::string& name) const {
  if (name == "frontend.subrequests.describe") return describe_subrequests();
  if (name == "frontend.targets") return targets_result(list_targets(build_.file(), source_.text), source_);
  if (name == "frontend.lint") {
    TRY(const LintOptions options, lint_options());
    return lint_result(lint(options), source_);
  }
  if (name == "frontend.outline") {
    TRY(const Outline outline,
        make_outline(build_.file(), source_.text, build_.plan(), build_.arguments().globals(), build_args()));
    return outline_result(outline, source_);
  }
  return fail(Code::kUnsupported, "--call=" + name.substr(0, 64) + " is not supported yet");
}

}  // namespace panal
