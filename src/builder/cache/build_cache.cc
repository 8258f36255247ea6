#include "builder/cache/build_cache.h"

#include <algorithm>
#include <filesystem>
#include <map>

namespace panal {

// Shortens an image ID to the length of BuildKit's record IDs.
static std::string cache_record_id(const std::string& image_id) { return image_id.substr(7, 25); }

bool BuildCache::has_container(const std::string& image_id) const {
  // `running` is an output. A stopped container counts too.
  bool running = false;
  return !containers_.records().container_using_image(image_id, running).empty();
}

Task<std::vector<CacheUsage>> BuildCache::list_usage() {
  // The hidden images are the results of build steps. The type names are BuildKit's: "regular" for a step,
  // "exec.cachemount" for a cache mount and "source.local" for a copy of a context.
  std::vector<CacheUsage> out;
  for (const auto& [id, image] : images_.all()) {
    if (!image.is_hidden()) continue;
    const int64_t unique_bytes = steps_.unique_size(image);
    CacheUsage usage{.id = cache_record_id(id), .type = "regular"};
    if (!image.history.empty()) usage.description = image.history.back().created_by;
    if (!image.parent.empty()) usage.parent = cache_record_id(image.parent);
    usage.in_use = has_container(id);
    // A step counts as shared if other images use all of its layers.
    usage.shared = unique_bytes == 0 && image.size_bytes > 0;
    usage.size_bytes = unique_bytes;
    usage.created = image.created_at;
    usage.last_used = image.used_at;
    usage.usage_count = image.cache_hits;
    usage.labels = image.config.labels;
    out.push_back(std::move(usage));
  }
  const auto add = [&](const CacheDirectory& dir, const char* type, const char* description) -> Task<void> {
    const int64_t bytes = co_await layers_.disk_usage(dir.path);
    out.push_back({.id = dir.name,
                   .type = type,
                   .description = description,
                   .in_use = dir.in_use,
                   .size_bytes = bytes});
  };
  for (const auto& dir : mounts_.list()) co_await add(dir, "exec.cachemount", "cached mount");
  for (const auto& dir : contexts_.list_copies())
    co_await add(dir, "source.local", "local source for context");
  co_return out;
}

// Returns the size to which the cache must shrink. Zero means that everything may be removed.
int64_t BuildCache::bytes_to_keep(const PruneOptions& options, int64_t total) const {
  int64_t keep = options.max_used_bytes;
  std::error_code error;
  // Layer 0 need not exist. Its path only locates the directory that holds all layers.
  const auto space = std::filesystem::space(std::filesystem::path(layers_.layer_dir(0)).parent_path(), error);
  const int64_t missing_bytes = error ? 0 : options.min_free_bytes - static_cast<int64_t>(space.available);
  // Only free space is requested, and there is enough of it, so nothing is removed.
  if (options.min_free_bytes > 0 && missing_bytes <= 0 && keep == 0) return total;
  if (missing_bytes > 0) keep = keep == 0 ? total - missing_bytes : std::min(keep, total - missing_bytes);
  return std::max({keep, options.reserved_bytes, int64_t{0}});
}

Task<Result<BuildCache::PruneResult>> BuildCache::prune(PruneOptions options) {
  std::map<std::string, CacheUsage> candidates;  // by record ID
  int64_t total = 0, dir_bytes = 0;
  for (const auto& usage : co_await list_usage()) {
    if (!options.filter || options.filter(usage)) candidates.emplace(usage.id, usage);
    total += usage.size_bytes;
    // Every record other than a step image is a directory: a cache mount or a copy of a context.
    if (usage.type != "regular") dir_bytes += usage.size_bytes;
  }
  const bool bounded = options.reserved_bytes > 0 || options.max_used_bytes > 0 || options.min_free_bytes > 0;
  const int64_t keep = bounded ? bytes_to_keep(options, total) : 0;
  if (bounded && total <= keep) co_return PruneResult{};
  std::set<std::string> service_images;
  if (find_service_images) service_images = co_await find_service_images();
  StepCache::PruneOptions image_options;
  image_options.all = options.all;
  image_options.can_remove = [&](const Image& image) {
    return candidates.contains(cache_record_id(image.id)) && !has_container(image.id) &&
           !service_images.contains(image.id);
  };
  // Step images are pruned first, down to the budget that the directories leave.
  image_options.keep_bytes = std::max<int64_t>(keep - dir_bytes, 0);
  CO_TRY(const StepCache::PruneResult pruned, co_await steps_.prune(std::move(image_options)));
  PruneResult out{.bytes = pruned.bytes};
  for (const auto& id : pruned.ids) out.entries.emplace_back(id, candidates.at(cache_record_id(id)));
  const auto remove_dir = [&](const CacheDirectory& dir, auto& owner) -> Task<void> {
    const auto usage = candidates.find(dir.name);
    if (dir.in_use || usage == candidates.end() || (bounded && total - out.bytes <= keep)) co_return;
    if (!co_await owner.remove(dir.name)) co_return;
    out.entries.emplace_back(*usage);
    out.bytes += usage->second.size_bytes;
  };
  for (const auto& dir : contexts_.list_copies()) co_await remove_dir(dir, contexts_);
  if (options.all || options.filter)  // Cache mounts are expensive to refill, so a plain prune keeps them.
    for (const auto& dir : mounts_.list()) co_await remove_dir(dir, mounts_);
  co_return out;
}

}  // namespace panal
