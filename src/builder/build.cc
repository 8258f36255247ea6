#include "builder/build.h"

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "builder/cache/step_cache.h"
#include "builder/squash.h"
#include "builder/stage_builder.h"
#include "image/reference.h"

namespace panal {

// Appends the labels of --label to the target stage, as one more LABEL step.
static void add_label_step(const std::map<std::string, std::string>& labels, Dockerfile& file,
                           BuildPlan& plan) {
  // The pairs are expanded like those of any LABEL, so quoting keeps them literal.
  const auto quote = [escape = file.escape](const std::string& text) {
    std::string quoted = "\"";
    for (const char c : text) {
      if (c == '"' || c == '$' || c == escape) quoted += escape;
      quoted += c;
    }
    return quoted + "\"";
  };
  Stage& target = file.stages[plan.target];
  Instruction instruction{.keyword = Keyword::kLabel, .line = target.from.line, .text = "LABEL"};
  for (const auto& [key, value] : labels) {
    instruction.pairs.emplace_back(quote(key), quote(value));
    instruction.text += " " + key + "=" + value;
  }
  target.steps.push_back(std::move(instruction));
  // Steps are numbered across all stages, so those of the later stages move up by one.
  ++plan.step_count;
  for (size_t i = plan.target + 1; i < plan.stages.size(); ++i) ++plan.stages[i].first_step;
}

Build::Build(BuildDeps& deps, CacheMounts& cache_mounts, CopyDigestCache& copy_digests, BuildRequest request,
             BuildClient* client)
    : deps_(deps),
      cache_mounts_(cache_mounts),
      copy_digests_(copy_digests),
      request_(std::move(request)),
      client_(client),
      arguments_(request_.args),
      workspace_(deps),
      base_images_(deps, request_, client, cancel_),
      fetcher_(deps, workspace_, client, request_.policy.get(), cancel_),
      contexts_(deps.loop, workspace_, fetcher_, base_images_, client, request_.platform) {}

// ---- Opening

// Validates the tags, rewrites them in their familiar form and creates the workspace.
Result<> Build::prepare() {
  for (auto& tag : request_.tags) {
    TRY(const ImageRef ref, parse_tagged_reference(tag));
    if (!ref.digest.empty()) return fail(Code::kInvalid, "refusing to create a tag with a digest reference");
    tag = ref.familiar();
  }
  if (request_.policy) TRYV(request_.policy->check_request(request_));
  return workspace_.create();
}

// Returns the Dockerfile's name for error messages. The CLI adds a Dockerfile from standard input or from
// outside the context as ".dockerfile." plus 20 hex digits, which is shown as "Dockerfile".
std::string Build::dockerfile_name() const {
  const std::string name = request_.dockerfile.substr(request_.dockerfile.rfind('/') + 1);
  constexpr std::string_view kGeneratedPrefix = ".dockerfile.";
  return name.starts_with(kGeneratedPrefix) && name.size() == kGeneratedPrefix.size() + 20 ? "Dockerfile"
                                                                                           : name;
}

Result<std::string> Build::load_dockerfile(const std::string& root) const {
  if (request_.dockerfile_text) return *request_.dockerfile_text;
  auto text = deps_.layers.read_in_root(root, request_.dockerfile);
  if (!text && request_.dockerfile == "Dockerfile") text = deps_.layers.read_in_root(root, "dockerfile");
  if (text) return text;
  // The classic builder and BuildKit have different messages for a missing Dockerfile.
  if (!client_) return fail(Code::kInvalid, "Cannot locate specified Dockerfile: " + request_.dockerfile);
  return fail(Code::kInvalid,
              "failed to read dockerfile: open " + request_.dockerfile + ": no such file or directory");
}

// Returns the lines of <Dockerfile>.dockerignore, or those of .dockerignore if that is missing or empty.
Result<std::vector<std::string>> Build::load_dockerignore(const std::string& root) const {
  std::string text;
  for (const std::string& file : {request_.dockerfile + ".dockerignore", std::string(".dockerignore")}) {
    if (const auto bytes = deps_.layers.read_in_root(root, file)) {
      TRY(text, decode_text_file(*bytes));
    }
    if (!text.empty()) break;
  }
  return split(text, '\n');
}

Result<> Build::parse_and_plan(const std::string& text) {
  dockerfile_text_ = text;
  if (trim(text).empty())
    return fail(Code::kInvalid, "the Dockerfile (" + request_.dockerfile + ") cannot be empty");

  const std::string name = dockerfile_name();
  SourceError located;
  const SourceFile source(name, &located);
  // `source` fills in `located` for an error that has a line. Only such an error is recorded in failure().
  const auto record_failure = [&](const Error& error, bool is_syntax_error) {
    if (located.line != 0) failure_ = BuildFailure{error, located.message, located.line, is_syntax_error};
    return fail(error);
  };
  auto parsed = parse_dockerfile(text, source);
  if (!parsed)
    return record_failure(wrap("dockerfile parse error", parsed.error()), /*is_syntax_error=*/true);
  file_ = std::move(*parsed);

  TRYV(arguments_.resolve_globals(file_, request_.platform.value_or(host_platform()), request_.target));
  // BuildKit builds only what the target needs. The classic builder also builds the earlier unnamed stages.
  const StageSelection selection = client_ ? StageSelection::kNeeded : StageSelection::kAlsoUnnamed;
  auto plan = plan_build(file_, request_.target, arguments_.globals(), source, selection);
  if (!plan) return record_failure(plan.error(), /*is_syntax_error=*/false);
  plan_ = std::move(*plan);
  if (!request_.labels.empty()) add_label_step(request_.labels, file_, plan_);
  return {};
}

Task<Result<>> Build::open_with_context(Source body) {
  CO_TRYV(prepare());
  BuildContext context;
  if (request_.remote.empty()) {
    CO_TRY(context, co_await fetcher_.read_body(std::move(body)));
  } else {
    const bool keep_git_dir =
        client_ && parse_bool(arguments_.provided("BUILDKIT_CONTEXT_KEEP_GIT_DIR").value_or("")) == true;
    CO_TRY(context, co_await fetcher_.fetch(request_.remote, keep_git_dir));
  }
  // The source was a single Dockerfile instead of an archive, so the requested file name does not apply.
  if (context.only_dockerfile) request_.dockerfile = "Dockerfile";

  CO_TRY(const std::string text, load_dockerfile(context.root));
  CO_TRYV(parse_and_plan(text));
  CO_TRY(context.ignore, load_dockerignore(context.root));
  contexts_.set_main(std::move(context));
  co_return Result<>{};
}

Result<> Build::open_with_dockerfile(const std::string& text) {
  TRYV(prepare());
  return parse_and_plan(text);
}

Task<Result<std::string>> Build::open_remote_files(std::string url) {
  CO_TRYV(prepare());
  CO_TRY(const BuildContext context, co_await fetcher_.fetch(std::move(url)));
  co_return context.root;
}

// ---- Running

// Loads the --cache-from images, builds the needed stages, and returns the first failure, if any.
Task<std::optional<BuildFailure>> Build::run_stages(BuildReporter& reporter) {
  std::vector<CacheImage> cache_images;
  // A BuildKit client's caches may be remote. A classic build uses only the --cache-from images that are
  // local.
  if (client_) {
    cache_images = co_await client_->import_caches();
  } else {
    for (const auto& name : request_.cache_from)
      if (const auto local = deps_.images.resolve(name))
        for (const NamedImage& variant : deps_.images.catalog().variants_of(*local))
          cache_images.push_back({*variant.image, {}});
  }

  // The scheduler calls this only until its run() returns, so the captures stay valid.
  const auto build_stage = [&](size_t index) -> Task<StageResult> {
    const StageDeps shared{deps_,    cache_mounts_,     copy_digests_, request_,   client_,    cancel_,
                           file_,    dockerfile_name(), plan_,         arguments_, workspace_, base_images_,
                           fetcher_, contexts_,         cache_images,  *stages_,   reporter};
    StageBuilder builder(shared, index);
    co_return co_await builder.run();
  };
  stages_.emplace(deps_.loop, plan_, reporter, cancel_, build_stage);
  co_return co_await stages_->run();
}

// Implements --squash: merges the layers that the target stage added to its base image into one, and returns
// the ID of the new image. The image is safe from garbage collection until close().
Task<Result<std::string>> Build::squash(const StageResult& target) {
  CO_TRY(const std::string base, co_await workspace_.mount_image(target.base_id));
  const SquashJob job{target.image_id, target.base_id, BuildWorkspace::rootfs_of(base),
                      workspace_.new_path("squash"), build_time(arguments_, deps_.loop)};
  CO_TRY(const std::string id, co_await squash_image(deps_, job));
  squashed_pin_.emplace(deps_.images, std::vector{id});
  co_return id;
}

Task<Result<std::string>> Build::run(BuildReporter& reporter) {
  log::debug("starting a build", {{"dockerfile", request_.dockerfile},
                                  {"buildkit", client_ != nullptr},
                                  {"target", plan_.target},
                                  {"steps", plan_.step_count}});
  for (const auto& warning : file_.warnings) co_await reporter.on_warning(warning);
  reporter.on_plan(file_, plan_);
  failure_ = co_await run_stages(reporter);
  if (failure_) {
    log::debug("build failed", {{"line", failure_->line}, {"exit_code", failure_->exit_code}});
    co_return fail(failure_->error);
  }
  if (cancel_->is_cancelled()) co_return fail(build_cancelled());

  const StageResult& target = *stages_->result(plan_.target);
  std::string id = target.image_id;
  if (id.empty()) co_return fail(Code::kInvalid, "No image was generated. Is your Dockerfile empty?");
  if (request_.squash) {
    CO_TRY(id, co_await squash(target));
  }
  // The last step's image is hidden, like every step image, until it is promoted to a regular image.
  if (request_.keep_image) CO_TRYV(StepCache(deps_.loop, deps_.images).promote(id, stage_images()));
  for (const auto& tag : request_.tags) CO_TRYV(deps_.images.tag(id, tag));
  log::debug("build finished", {{"image", id}, {"tags", join(request_.tags, ",")}});
  co_return id;
}

std::vector<std::string> Build::stage_images() const {
  std::vector<std::string> ids;
  for (size_t i = 0; stages_ && i < plan_.stages.size(); ++i)
    if (const StageResult* result = stages_->result(i); result && !result->image_id.empty())
      ids.push_back(result->image_id);
  return ids;
}

Task<void> Build::close() {
  stages_.reset();
  squashed_pin_.reset();
  co_await workspace_.remove();
}

Task<void> Builder::remove_stale_dirs() {
  const auto entries = list_dir_or_empty(deps_.dir);
  for (const auto& name : entries)
    // These three directories persist across builds. Every other entry is the workspace of one build.
    if (name != "cache" && name != "contexts" && name != "history")
      co_await remove_build_dir(deps_, deps_.dir + "/" + name);
}

}  // namespace panal
