// The image that a stage has built so far, and the config for its next step. A step advances it either from
// the cache or by a commit. Every image that it has referred to stays pinned until the pins are released.
//
// The draft is that config together with the author. A pin keeps an image from being removed.
#pragma once
#include "builder/stage_deps.h"
#include "dockerfile/config_instructions.h"
#include "engine/images/commit.h"

namespace panal {

class StageImage {
 public:
  StageImage(const StageDeps& deps, size_t stage_index) : deps_(deps), stage_index_(stage_index) {}

  // Empty while a scratch stage has no steps.
  const std::string& id() const { return id_; }
  const ImagePlatform& platform() const { return platform_; }
  ImageDraft& draft() { return draft_; }
  const ImageDraft& draft() const { return draft_; }

  // Starts the stage from the image `id`, and takes over its config and platform. `id` is empty for scratch,
  // which then gets `platform`.
  Result<> set_base(const std::string& id, const ImagePlatform& platform);
  void pin(const std::string& id);
  std::vector<std::unique_ptr<Images::Pin>> release_pins() { return std::move(pins_); }

  using Step = BuildStepKey;
  // Returns false if no step whose history text ends with `text_suffix` can be a cache hit. COPY then hashes
  // its sources while it writes the layer, instead of beforehand.
  bool may_be_cached(std::string_view text_suffix) const;
  // Looks for a cached result of the step. On a hit, that image becomes the current one.
  Task<Result<bool>> try_cache(Step step);
  // Creates the step's image from the draft. `write_layer` is null if the step changes only the config.
  Task<Result<>> commit(Step step, LayerProducer write_layer);
  // Like commit(), for a step whose key is still being computed while its layer is written.
  Task<Result<>> commit_with_late_key(BuildStepKeyProvider step, LayerProducer write_layer);
  // Records a step that has changed only the draft. After many such steps, their images are deferred, because
  // one image for each would take quadratic time and memory.
  Task<Result<>> add_config_step(std::string created_by);
  // Commits the deferred steps as one image, or takes that image from the cache. Call it before a step that
  // may add a layer, and at the end of the stage.
  Task<Result<>> commit_deferred_steps();

 private:
  void advance(const std::string& id);
  bool uses_cache() const;
  bool try_local_cache(const std::string& key);
  bool is_cache_source(const std::string& id) const;
  Task<Result<bool>> try_imported_cache(Step step);
  Result<ImageCommitOptions> commit_options(const Step& step) const;
  Task<Result<>> commit_new_step(ImageCommitOptions options, LayerProducer write_layer);
  Task<Result<>> create_image(ImageCommitOptions options, LayerProducer write_layer);

  const StageDeps& deps_;
  size_t stage_index_;
  std::string id_;
  ImageDraft draft_;
  ImagePlatform platform_ = host_platform();
  int config_image_count_ = 0;                  // images created for steps without a layer
  std::vector<HistoryEntry> deferred_history_;  // steps without a layer, not yet committed
  std::vector<std::unique_ptr<Images::Pin>> pins_;
};

}  // namespace panal
