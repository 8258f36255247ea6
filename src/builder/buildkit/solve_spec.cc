#include "builder/buildkit/solve_spec.h"

#include <algorithm>

#include "builder/buildkit/session/services.h"
#include "image/reference.h"

namespace panal {

// Returns the names of all image outputs, except those of outputs that are pushed by digest only.
static std::vector<std::string> image_tags(const std::vector<BuildOutput>& outputs) {
  std::vector<std::string> out;
  for (const auto& output : outputs)
    if (output.kind == BuildOutput::Kind::kImage && !output.by_digest)
      out.insert(out.end(), output.names.begin(), output.names.end());
  return out;
}

static bool keeps_image(const std::vector<BuildOutput>& outputs) {
  return std::ranges::any_of(outputs,
                             [](const auto& output) { return output.kind == BuildOutput::Kind::kImage; });
}

// Rejects output options that do not fit the number of platforms. Only a multi-platform image has an index,
// and the files of its platforms need separate directories.
static Result<> check_platforms(const std::vector<BuildOutput>& outputs, bool multi_platform) {
  for (const auto& output : outputs) {
    if (!multi_platform && !output.index_annotations.empty())
      return fail(Code::kInvalid, "index annotations not supported for single platform export");
    if (multi_platform && output.platform_split == false)
      return fail(Code::kUnsupported,
                  "--output with platform-split=false is not supported for multi-platform builds");
  }
  return {};
}

Result<SolveSpec> parse_solve_spec(const buildkit::SolveRequest& request, const FrontendOptions& options,
                                   BuildRequest defaults) {
  SolveSpec spec;
  TRY(spec.outputs, parse_outputs(request));
  TRY(spec.cache_exports, parse_cache_exports(request));
  TRY(spec.cache_imports, parse_cache_imports(request, frontend_option(options, "cache-from")));
  for (const auto& output : spec.outputs)
    if (!output.source_date_epoch.empty()) defaults.args["SOURCE_DATE_EPOCH"] = output.source_date_epoch;
  for (const auto& entitlement : request.entitlements())
    if (entitlement == "network.host") defaults.allow_host_network = true;

  TRY(FrontendBuilds frontend, parse_frontend_options(options, std::move(defaults)));
  spec.builds = std::move(frontend.builds);
  TRYV(check_platforms(spec.outputs, spec.is_multi_platform()));
  const std::string url = frontend_option(options, "context");
  // A single-platform build validates its own tags. These reach only the exporter, so they are checked now,
  // before the build runs.
  if (spec.is_multi_platform())
    for (const auto& tag : image_tags(spec.outputs)) TRYV(parse_tagged_reference(tag));
  // Each platform's build reads the context itself, and an upload can be read only once.
  if (spec.is_multi_platform() && is_upload(url))
    return fail(Code::kUnsupported,
                "multi-platform builds with a context from standard input are not supported yet");
  for (auto& build : spec.builds) {
    // The exporter stores and tags a multi-platform image, once all of its variants are built.
    build.keep_image = !spec.is_multi_platform() && keeps_image(spec.outputs);
    if (!spec.is_multi_platform()) build.tags = image_tags(spec.outputs);
    // An upload is an archive that the client sends through its session. Any other URL is a remote context.
    if (!url.empty() && !is_upload(url)) build.remote = url;
  }

  for (const auto& name : frontend.ignored)
    spec.warnings.push_back("the build option " + name + " has no effect");
  for (const auto& output : spec.outputs)
    for (const auto& text : output.ignored)
      spec.warnings.push_back("--output with " + text + " has no effect");
  // For a remote context, buildx names a policy session even when it has found no policy.
  if (!request.source_policy_session().empty() && url.empty())
    spec.warnings.emplace_back("build policies are not enforced");
  return spec;
}

}  // namespace panal
