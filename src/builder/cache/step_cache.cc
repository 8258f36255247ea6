#include "builder/cache/step_cache.h"

#include <algorithm>

namespace panal {

std::string StepCache::find(const std::string& parent, const std::string& build_key,
                            const ImagePlatform& platform) {
  const Image* newest = nullptr;
  for (const auto& [id, image] : images_.all())
    if (image.build_key == build_key && image.parent == parent &&
        platform_of(image).text() == platform.text() && (!newest || image.used_at > newest->used_at))
      newest = &image;
  if (!newest) return "";

  // The callback returns whether to store the record. The stored time matters only after a restart, where a
  // precision of one minute is enough. A failed write is therefore harmless too.
  (void)images_.catalog().update(newest->id, [now = loop_.wall_now()](Image& image) {
    ++image.cache_hits;
    return now - std::exchange(image.used_at, now) > 1min;
  });
  return newest->id;
}

Result<> StepCache::promote(const std::string& id, std::vector<std::string> stage_images) {
  const Image* image = images_.catalog().get(id);
  // Builds with different stages can have the same result.
  if (image) std::ranges::copy(image->stage_images, std::back_inserter(stage_images));
  std::set<std::string> steps;
  for (const std::string& stage : stage_images)
    if (const Image* step = images_.catalog().get(stage); step && step->is_hidden() && stage != id)
      steps.insert(stage);
  TRYV(images_.catalog().update(id, [ids = std::vector(steps.begin(), steps.end())](Image& result) {
    return std::exchange(result.stage_images, ids) != ids;
  }));

  // The image is already a regular one. Claiming it keeps it from being removed automatically.
  if (image && !image->build_step) return images_.claim_for_user(id);
  return images_.catalog().update(id, [](Image& step) { return std::exchange(step.build_step, false); });
}

// Returns the IDs of all images from which a listed image, which is one that is not hidden, was built.
std::set<std::string> StepCache::ancestors_of_listed_images() const {
  std::set<std::string> ancestors;
  for (const auto& [id, image] : images_.all()) {
    if (image.is_hidden()) continue;
    const Image* ancestor = images_.catalog().get(image.parent);
    while (ancestor && ancestors.insert(ancestor->id).second)
      ancestor = images_.catalog().get(ancestor->parent);
  }
  return ancestors;
}

Task<Result<StepCache::PruneResult>> StepCache::prune(PruneOptions options) {
  const auto kept = options.all ? std::set<std::string>{} : ancestors_of_listed_images();
  std::vector<std::pair<WallTime, std::string>> candidates;
  int64_t cache_bytes = 0;
  for (const auto& [id, image] : images_.all()) {
    if (!image.is_hidden()) continue;
    // The size of the cache matters only with a limit. It includes the steps that cannot be removed.
    if (options.keep_bytes > 0) cache_bytes += unique_size(image);
    if (!kept.contains(id) && !images_.is_pinned(id) && options.can_remove(image))
      candidates.emplace_back(image.used_at, id);
  }
  std::ranges::sort(candidates);

  PruneResult result;
  const int64_t bytes_before = images_.layers().total_bytes();
  for (const auto& [used_at, id] : candidates) {
    // Each removal suspends, so another request may have removed or pinned the image meanwhile.
    const Image* image = images_.catalog().get(id);
    if (!image || images_.is_pinned(id)) continue;
    if (options.keep_bytes > 0) {
      if (cache_bytes <= options.keep_bytes) break;
      cache_bytes -= unique_size(*image);
    }
    CO_TRYV(co_await images_.erase(id));
    result.ids.push_back(id);
  }
  result.bytes = bytes_before - images_.layers().total_bytes();
  co_return result;
}

const CopyDigest* CopyDigestCache::find(const std::string& key) const {
  const auto it = digests_.find(key);
  return it == digests_.end() ? nullptr : &it->second;
}

void CopyDigestCache::insert(std::string key, CopyDigest digest) {
  static constexpr size_t kMaxEntries = 1024;
  if (!digests_.insert_or_assign(key, std::move(digest)).second) return;
  order_.push_back(std::move(key));
  if (order_.size() <= kMaxEntries) return;
  digests_.erase(order_.front());
  order_.pop_front();
}

}  // namespace panal
