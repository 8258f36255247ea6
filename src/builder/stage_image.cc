#include "builder/stage_image.h"

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "builder/cache/step_cache.h"
#include "container/oci_spec.h"

namespace panal {

static constexpr const char* kDefaultPathEnv =
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// Every image stores the whole history and environment, so an image for each ARG or ENV would make time and
// memory quadratic. After this many in a stage, consecutive steps without a layer share one image.
static constexpr int kMaxConfigImages = 32;

Result<> StageImage::set_base(const std::string& id, const ImagePlatform& platform) {
  platform_ = platform;
  draft_.verbatim_workdir = deps_.is_buildkit();
  if (!id.empty()) {
    advance(id);
    TRY(const Image* image, deps_.engine.images.find(id));
    draft_.config = image->config;
    draft_.author = image->author;
    platform_ = platform_of(*image);
  }
  // The default PATH applies only if the base image sets none.
  set_env(draft_.config.env, kDefaultPathEnv, /*replace=*/false);
  return {};
}

void StageImage::pin(const std::string& id) {
  pins_.push_back(std::make_unique<Images::Pin>(deps_.engine.images, std::vector{id}));
}

void StageImage::advance(const std::string& id) {
  id_ = id;
  pin(id);
}

// ---- Cache

bool StageImage::uses_cache() const {
  return !deps_.request.no_cache &&
         !deps_.request.no_cache_stages.contains(deps_.file.stages[stage_index_].name);
}

// Returns whether an image of --cache-from is `id` or was built from it.
bool StageImage::is_cache_source(const std::string& id) const {
  const ImageCatalog& catalog = deps_.engine.images.catalog();
  for (const auto& source : deps_.cache_images) {
    std::set<std::string> seen;
    for (const Image* image = catalog.get(source.image.id); image && seen.insert(image->id).second;
         image = catalog.get(image->parent))
      if (image->id == id) return true;
  }
  return false;
}

static std::string step_key_of_user(const StageDeps& deps, const std::string& key) {
  const BuildPolicy* policy = deps.request.policy.get();
  return policy && !key.empty() ? deps.engine.layers.sha256(scoped_key(policy, key)) : key;
}

// Makes the step image with this key the current one, and returns false if there is none that this build may
// reuse.
bool StageImage::try_local_cache(const std::string& key) {
  const std::string id =
      StepCache(deps_.engine.loop, deps_.engine.images).find(id_, step_key_of_user(deps_, key), platform_);
  if (id.empty()) return false;
  // A key is derived from the history text, which is the same for `ENV A=1 B=2` and `ENV A="1 B=2"`.
  const ContainerConfig& cached = deps_.engine.images.catalog().get(id)->config;
  if (cached.env != draft_.config.env || cached.labels != draft_.config.labels) return false;
  // In the classic builder, --cache-from replaces the local cache. In BuildKit it adds to it.
  if (!deps_.is_buildkit() && !deps_.request.cache_from.empty() && !is_cache_source(id)) return false;
  advance(id);
  return true;
}

// Returns whether `candidate` has the history and layers of `current`, and continues with this step.
static bool continues_with_step(const Image& candidate, const Image& current, const std::string& created_by) {
  const size_t steps = current.history.size();
  if (candidate.history.size() <= steps || candidate.history[steps].created_by != created_by) return false;
  const size_t required_layers = current.chain_ids.size() + (candidate.history[steps].empty_layer ? 0 : 1);
  const auto is_same_step = [](const HistoryEntry& a, const HistoryEntry& b) {
    return a.created_by == b.created_by && a.empty_layer == b.empty_layer;
  };
  return candidate.chain_ids.size() >= required_layers &&
         std::equal(current.chain_ids.begin(), current.chain_ids.end(), candidate.chain_ids.begin()) &&
         std::equal(current.history.begin(), current.history.end(), candidate.history.begin(), is_same_step);
}

// Creates the step's image from the layer of a matching --cache-from image.
Task<Result<bool>> StageImage::try_imported_cache(Step step) {
  if (deps_.cache_images.empty()) co_return false;
  Image current;  // empty for scratch
  if (!id_.empty()) {
    CO_TRY(const Image* image, deps_.engine.images.find(id_));
    current = *image;
  }

  for (auto& cache_image : deps_.cache_images) {
    const Image& candidate = cache_image.image;
    if (!continues_with_step(candidate, current, step.created_by)) continue;
    const HistoryEntry& entry = candidate.history[current.history.size()];
    // `fetch_layers` is copied, because another stage may reset it during the call.
    if (const auto fetch_layers = cache_image.fetch_layers; fetch_layers && !entry.empty_layer) {
      if (const auto fetched = co_await fetch_layers(); !fetched) {
        log::warn("failed to import build cache",
                  {{"image", candidate.id}, {"error", fetched.error().message}});
        continue;
      }
      cache_image.fetch_layers = nullptr;
    }
    CO_TRY(ImageCommitOptions options, commit_options(step));
    options.created = parse_rfc3339(entry.created);
    // The layer is already in the store, so the commit refers to it instead of writing one.
    options.reuses_cached_layer = !entry.empty_layer;
    if (options.reuses_cached_layer)
      options.chain_ids.push_back(candidate.chain_ids[current.chain_ids.size()]);
    CO_TRYV(co_await create_image(std::move(options), /*write_layer=*/nullptr));
    co_return true;
  }
  co_return false;
}

bool StageImage::may_be_cached(std::string_view text_suffix) const {
  if (!uses_cache()) return false;
  // Images of --cache-from are not searched here, so any step may match one of them.
  if (!deps_.cache_images.empty()) return true;
  for (const auto& [id, image] : deps_.engine.images.all()) {
    if (image.build_key.empty() || image.parent != id_) continue;
    // Without a history, the text of a step is unknown, so it may match.
    if (image.history.empty() || image.history.back().created_by.ends_with(text_suffix)) return true;
  }
  return false;
}

Task<Result<bool>> StageImage::try_cache(Step step) {
  if (!uses_cache()) co_return false;
  bool hit = try_local_cache(step.key);
  if (!hit) {
    CO_TRY(hit, co_await try_imported_cache(step));
  }
  log::debug("looked up a build step in the cache",
             {{"stage", stage_index_}, {"key", step.key}, {"hit", hit}});
  if (hit) co_await deps_.reporter.on_cache_hit(stage_index_);
  co_return hit;
}

// ---- Commits

Result<ImageCommitOptions> StageImage::commit_options(const Step& step) const {
  ImageCommitOptions options;
  if (!id_.empty()) {
    TRY(const Image* parent, deps_.engine.images.find(id_));
    options.chain_ids = parent->chain_ids;
  }
  options.parent = id_;
  options.config = draft_.config;
  options.author = draft_.author;
  options.created_by = step.created_by;
  options.build_key = step_key_of_user(deps_, step.key);
  options.platform = platform_;
  return options;
}

Task<Result<>> StageImage::create_image(ImageCommitOptions options, LayerProducer write_layer) {
  ImageCommitter committer(deps_.engine.loop, deps_.engine.images, deps_.engine.layers);
  CO_TRY(const std::string id, co_await committer.commit(std::move(options), std::move(write_layer)));
  log::debug("committed a build step", {{"stage", stage_index_}, {"image", id}});
  advance(id);
  co_return Result<>{};
}

// Commits a step that was executed, not imported. It gets the build's time, and its history includes the
// deferred steps.
Task<Result<>> StageImage::commit_new_step(ImageCommitOptions options, LayerProducer write_layer) {
  options.created = build_time(deps_.arguments, deps_.engine.loop);
  options.preceding_history = std::exchange(deferred_history_, {});
  co_return co_await create_image(std::move(options), std::move(write_layer));
}

Task<Result<>> StageImage::commit(Step step, LayerProducer write_layer) {
  CO_TRY(ImageCommitOptions options, commit_options(step));
  co_return co_await commit_new_step(std::move(options), std::move(write_layer));
}

Task<Result<>> StageImage::commit_with_late_key(BuildStepKeyProvider step, LayerProducer write_layer) {
  CO_TRY(ImageCommitOptions options, commit_options({}));
  options.late_step_key = [this, &step]() -> Task<Result<BuildStepKey>> {
    CO_TRY(BuildStepKey late, co_await step());
    late.key = step_key_of_user(deps_, late.key);
    co_return late;
  };
  co_return co_await commit_new_step(std::move(options), std::move(write_layer));
}

Task<Result<>> StageImage::add_config_step(std::string created_by) {
  if (config_image_count_ == kMaxConfigImages) {
    const std::string created = rfc3339(build_time(deps_.arguments, deps_.engine.loop));
    deferred_history_.push_back({created, std::move(created_by), draft_.author, "", true});
    co_return Result<>{};
  }
  ++config_image_count_;
  const Step step{created_by, deps_.engine.layers.sha256(created_by)};
  CO_TRY(const bool hit, co_await try_cache(step));
  if (hit) co_return Result<>{};
  co_return co_await commit(step, /*write_layer=*/nullptr);
}

Task<Result<>> StageImage::commit_deferred_steps() {
  if (deferred_history_.empty()) co_return Result<>{};
  // The image's cache key covers the texts of all deferred steps.
  const auto hasher = deps_.engine.layers.hasher();
  for (const auto& entry : deferred_history_) hasher->update(entry.created_by + '\0');
  const Step last{deferred_history_.back().created_by, hasher->finish()};
  if (uses_cache() && try_local_cache(last.key)) {
    deferred_history_.clear();
    co_return Result<>{};
  }
  // commit() adds the last step to the history itself, after the other deferred steps.
  deferred_history_.pop_back();
  co_return co_await commit(last, /*write_layer=*/nullptr);
}

}  // namespace panal
