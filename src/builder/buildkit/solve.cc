#include "builder/buildkit/solve.h"

#include <algorithm>

#include "base/text.h"
#include "builder/buildkit/errors.h"
#include "builder/buildkit/exporter.h"
#include "builder/buildkit/inspector.h"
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

static Result<> check_destinations(const BuildPolicy& policy, const SolveSpec& spec) {
  for (const BuildOutput& output : spec.outputs)
    if (output.kind == BuildOutput::Kind::kImage || output.push)
      for (const std::string& name : output.names) TRYV(policy.check_name(name));
  for (const RemoteCacheOptions& cache : spec.cache_exports)
    if (!cache.local) TRYV(policy.check_name(cache.location));
  return {};
}

// Rejects unsupported combinations before any file is transferred. `defaults` holds the parameters that the
// frontend options do not replace.
static Result<SolveSpec> parse_solve_spec(const buildkit::SolveRequest& request,
                                          const FrontendOptions& options, BuildRequest defaults) {
  SolveSpec spec;
  TRY(spec.outputs, parse_outputs(request));
  TRY(spec.cache_exports, parse_cache_exports(request));
  TRY(spec.cache_imports, parse_cache_imports(request, frontend_option(options, "cache-from")));
  if (defaults.policy) TRYV(check_destinations(*defaults.policy, spec));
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

// Records the build reference and time in an image that has none yet. An image keeps those of the build that
// first produced it, so that a fully cached build writes nothing.
static Result<> record_build(BuildKitDeps& deps, const std::string& image_id, const std::string& ref) {
  return deps.images.catalog().update(image_id, [&](Image& image) {
    if (!image.build_ref.empty()) return false;
    image.build_ref = ref;
    image.built_at = deps.loop.wall_now();
    return true;
  });
}

// Waits for the client's session, and creates the objects that use it. Later calls do nothing.
Task<Result<>> BuildKitSolve::connect() {
  if (session_) co_return Result<>{};
  CO_TRY(auto session, co_await sessions_.find(request->session()));
  if (session_) co_return Result<>{};  // a concurrent call was faster

  session_ = std::move(session);
  directories_.emplace(ClientDirectories::Deps{deps_.loop, deps_.layers, sessions_, contexts_, progress,
                                               options_, defaults.policy.get()},
                       session_, ref_);
  caches_.emplace(RemoteCacheDeps{deps_.images, deps_.layers, deps_.pull, deps_.push, deps_.loop}, progress,
                  session_);
  source_client_ = make_client(host_platform());
  co_return Result<>{};
}

std::unique_ptr<ClientInputs> BuildKitSolve::make_client(const ImagePlatform& platform) {
  const ClientInputs::Shared shared{
      deps_, session_, options_, inputs_, *directories_, *caches_, spec_.cache_imports, cancel_};
  return std::make_unique<ClientInputs>(shared, platform);
}

DockerfileText BuildKitSolve::dockerfile_of(const Build& build) const {
  return {spec_.builds[0].dockerfile, build.dockerfile_text(), last_lines(build.dockerfile_text())};
}

// Adds the Build for one platform to `targets_`, and opens it. `dockerfile` is its text, or nullopt if it is
// part of the remote context.
Task<Result<>> BuildKitSolve::open_target(BuildRequest build_request, std::optional<std::string> dockerfile) {
  // The option is set for a remote context and for one that the client uploads as an archive. Otherwise the
  // context is a client directory, which is transferred on demand.
  const std::string url = option("context");
  if (!url.empty()) build_request.dockerfile_text = dockerfile;

  Target& target = targets_.emplace_back();
  target.platform = build_request.platform.value_or(host_platform());
  target.client = make_client(target.platform);
  target.reporter = std::make_unique<BuildKitStepReporter>(
      progress, spec_.is_multi_platform() ? target.platform.text() : "");
  target.build = deps_.builder.create_build(std::move(build_request), target.client.get());
  Build& build = *target.build;
  if (is_cancelled()) build.cancel();
  if (url.empty()) co_return build.open_with_dockerfile(dockerfile.value_or(""));

  Source upload;
  // POST /build provides the archive in `body`. Other clients send it through their session. For any other
  // URL, `upload` stays empty and the build downloads the context.
  if (is_upload(url)) upload = body ? body : open_session_upload(session_, url);
  const std::string vertex = progress.start_vertex("[internal] load remote build context");
  const auto opened = co_await build.open_with_context(std::move(upload));
  if (opened)
    progress.finish_vertex(vertex);
  else
    progress.finish_vertex(vertex,
                           build.failure() ? buildkit_message(*build.failure()) : opened.error().message);
  co_return opened;
}

// Runs the client's subrequest, or else lints the Dockerfile before the build.
Task<Result<>> BuildKitSolve::inspect_dockerfile() {
  const std::string subrequest = option("requestid");
  // Builds and the linter need the patterns of .dockerignore. A remote context has no client directory to
  // read them from.
  if (option("context").empty() && (subrequest.empty() || subrequest == "frontend.lint"))
    CO_TRYV(co_await directories_->load_ignore_patterns());

  const Build& build = *targets_[0].build;
  const DockerfileText source = dockerfile_of(build);
  const DockerfileInspector inspector(build, deps_.images, options_, source, directories_->ignore_patterns());
  if (!subrequest.empty()) {
    CO_TRY(subrequest_result_, inspector.run_subrequest(subrequest));
    co_return Result<>{};
  }
  CO_TRY(const auto warnings, inspector.lint_for_build());
  if (!warnings.empty()) progress.warn(warnings, source);
  co_return Result<>{};
}

Task<Result<>> BuildKitSolve::open(FrontendOptions options, SolveInputs inputs) {
  options_ = with_git_inputs_as_addresses(std::move(options));
  inputs_ = std::move(inputs);
  auto lock = co_await open_mutex_.lock(deps_.loop);
  CO_TRY(spec_, parse_solve_spec(*request, options_, defaults));
  CO_TRYV(co_await connect());
  // The solve is cancelled when the client's session ends.
  session_->closed()->on_cancel(this, [this] { cancel(); });
  if (is_cancelled()) co_return fail(Code::kCancelled, "context canceled");

  CO_TRY(const auto dockerfile, co_await directories_->receive_dockerfile(spec_.builds[0].dockerfile));
  for (const auto& build_request : spec_.builds) CO_TRYV(co_await open_target(build_request, dockerfile));
  co_return co_await inspect_dockerfile();
}

Task<Result<std::string>> BuildKitSolve::fetch_source(buildkit::Definition definition) {
  if (defaults.policy) CO_TRYV(defaults.policy->check_download());
  CO_TRYV(co_await connect());
  co_return co_await sources.fetch(std::move(definition), *source_client_);
}

// Wakes the builds that wait for this one as an input.
void BuildKitSolve::finish_outcome() {
  outcome->finished = true;
  outcome->changed.notify(deps_.loop);
}

Task<Result<buildkit::SolveResponse>> BuildKitSolve::run() {
  for (const auto& text : spec_.warnings) co_await targets_[0].reporter->on_warning(text);

  // The platforms are built one after the other, because they share the copy of the context.
  std::vector<ImagePusher::PlatformImage> images;
  std::vector<std::string> result_ids;
  std::vector<std::string> stage_ids;
  for (const Target& target : targets_) {
    CO_TRY(const std::string id, co_await target.build->run(*target.reporter));
    // The pin protects the image from garbage collection while the exports and dependent builds need it.
    outcome->pins.push_back(std::make_unique<Images::Pin>(deps_.images, std::vector{id}));
    CO_TRYV(record_build(deps_, id, ref_));
    images.push_back({id, target.platform});
    result_ids.push_back(id);
    for (auto& stage_id : target.build->stage_images()) stage_ids.push_back(std::move(stage_id));
  }
  // Dependent builds continue while this one exports.
  outcome->images = images;
  finish_outcome();

  // The option "multi-platform" requests a subdirectory for the platform even if there is only one.
  const bool split_platforms = spec_.is_multi_platform() || parse_bool(option("multi-platform")) == true;
  ResultExporter exporter(deps_, session_, progress, targets_[0].build->workspace(), images, split_platforms);
  CO_TRY(buildkit::SolveResponse response, co_await exporter.export_all(spec_.outputs));
  for (const auto& cache : spec_.cache_exports)
    CO_TRYV(co_await caches_->export_cache(cache, result_ids, stage_ids, response));
  co_return response;
}

void BuildKitSolve::cancel() {
  if (is_cancelled()) return;
  cancel_.cancel();
  for (const auto& target : targets_) target.build->cancel();
  sources.cancel();
  // Registry transfers end with the session. If the request names no session, this solve owns a placeholder.
  if (session_ && request->session().empty()) session_->closed()->cancel();
  changed.notify(deps_.loop);
}

Task<void> BuildKitSolve::close() {
  auto lock = co_await open_mutex_.lock(deps_.loop);
  // Builds that wait for this one as an input must learn that it has ended without a result.
  if (!outcome->finished) {
    if (outcome->error.message.empty()) outcome->error = build_cancelled();
    finish_outcome();
  }
  if (session_) session_->closed()->remove_callback(this);
  co_await sources.close();
  for (const auto& target : targets_) co_await target.build->close();
  if (directories_) co_await directories_->release();
}

RpcStatus BuildKitSolve::to_rpc_status(const Error& error) const {
  if (is_cancelled() || error.code == Code::kCancelled) return cancelled_rpc_status();
  for (const auto& target : targets_)
    if (const auto& failure = target.build->failure())
      return build_failure_status(*failure, dockerfile_of(*target.build));
  return to_rpc_error(error);
}

}  // namespace panal
