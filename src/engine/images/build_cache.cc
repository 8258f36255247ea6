// The build cache in the image store: lookup of step images, size accounting and pruning.
#include <algorithm>

#include "engine/images/images.h"

namespace panal {

bool Images::has_children(const std::string& id) const {
  return std::ranges::any_of(images_, [&](const auto& entry) { return entry.second.parent == id; });
}

Task<std::string> Images::find_cached_step(std::string parent, std::string build_key) {
  Image* found = nullptr;
  for (auto& [id, image] : images_)
    if (image.parent == parent && image.build_key == build_key && (!found || image.used_at > found->used_at))
      found = &image;
  if (!found) co_return "";
  const std::string id = found->id;
  const WallTime previous_use = std::exchange(found->used_at, loop_.wall_now());
  ++found->cache_hits;
  // After a restart, a precision of one minute is enough, so a failed write is harmless too.
  if (found->used_at - previous_use > 1min) (void)co_await store(*found);
  co_return id;
}

Task<Result<>> Images::mark_build_result(std::string id) {
  const auto it = images_.find(id);
  if (it == images_.end()) co_return fail(Code::kNotFound, "No such image: " + id);
  if (!it->second.build_step) co_return co_await claim_for_user(id);
  it->second.build_step = false;
  co_return co_await store(it->second);
}

int64_t Images::shared_size(const Image& image) const {
  int64_t shared = 0;
  for (const auto& chain : image.chain_ids) {
    int image_count = 0;
    for (const auto& [id, other] : images_)
      image_count += std::ranges::find(other.chain_ids, chain) != other.chain_ids.end();
    if (image_count > 1)
      if (const Layer* record = layer(chain)) shared += record->size_bytes;
  }
  return shared;
}

int64_t Images::unique_size(const Image& image) const { return image.size_bytes - shared_size(image); }

Task<Result<Images::BuildPruneResult>> Images::prune_builds(BuildPruneOptions options) {
  std::set<std::string> needed;  // the ancestors of listed images
  if (!options.all)
    for (const auto& [id, image] : images_)
      if (!image.is_hidden())
        for (auto ancestor = images_.find(image.parent);
             ancestor != images_.end() && needed.insert(ancestor->first).second;)
          ancestor = images_.find(ancestor->second.parent);
  std::vector<std::pair<WallTime, std::string>> candidates;
  for (const auto& [id, image] : images_)
    if (image.is_hidden() && !needed.contains(id) && !pinned_.contains(id) && options.filter(image) &&
        !options.in_use(id))
      candidates.emplace_back(image.used_at, id);
  std::ranges::sort(candidates);
  const auto total_layer_bytes = [this] {
    int64_t sum = 0;
    for (const auto& [chain, layer] : layer_records_) sum += layer.size_bytes;
    return sum;
  };
  int64_t cache_bytes = 0;
  if (options.keep_bytes > 0)
    for (const auto& [id, image] : images_)
      if (image.is_hidden()) cache_bytes += unique_size(image);
  BuildPruneResult out;
  const int64_t bytes_before = total_layer_bytes();
  for (const auto& [used, id] : candidates) {
    const auto it = images_.find(id);
    if (it == images_.end() || pinned_.contains(id)) continue;
    if (options.keep_bytes > 0 && cache_bytes <= options.keep_bytes) break;
    cache_bytes -= unique_size(it->second);
    CO_TRYV(co_await erase(id));
    out.ids.push_back(id);
  }
  out.bytes = bytes_before - total_layer_bytes();
  co_return out;
}

}  // namespace panal
