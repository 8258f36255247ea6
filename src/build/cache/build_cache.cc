#include "build/cache/build_cache.h"

#include <algorithm>
#include <filesystem>
#include <map>

namespace panal {

// Of an image's id: as much as BuildKit's ids have.
static std::string shown_id(const std::string& image_id) { return image_id.substr(7, 25); }

bool BuildCache::has_container(const std::string& image_id) const {
  bool running = false;
  return !containers_.user_of_image(image_id, running).empty();
}

Task<std::vector<CacheUsage>> BuildCache::usages() {
  std::vector<CacheUsage> out;
  for (const auto& [id, image] : images_.all()) {
    if (!image.hidden()) continue;
    const int64_t own = images_.own_size(image);
    CacheUsage u{.id = shown_id(id), .type = "regular"};
    if (!image.history.empty()) u.description = image.history.back().created_by;
    if (!image.parent.empty()) u.parent = shown_id(image.parent);
    u.in_use = has_container(id);
    u.shared = own == 0 && image.size_bytes > 0;
    u.size_bytes = own;
    u.created = image.created_at;
    u.used = image.used_at;
    u.uses = image.cache_hits;
    u.labels = image.config.labels;
    out.push_back(std::move(u));
  }
  const auto add = [&](const CacheFolder& folder, const char* type, const char* description) -> Task<void> {
    const int64_t bytes = co_await layers_.disk_usage(folder.path);
    out.push_back({.id = folder.name,
                   .type = type,
                   .description = description,
                   .in_use = folder.in_use,
                   .size_bytes = bytes});
  };
  for (const auto& folder : mounts_.all()) co_await add(folder, "exec.cachemount", "cached mount");
  for (const auto& folder : contexts_.all()) co_await add(folder, "source.local", "local source for context");
  co_return out;
}

// 0: nothing has to stay.
int64_t BuildCache::bytes_to_keep(const Prune& wish, int64_t total) const {
  int64_t keep = wish.most_bytes;
  std::error_code error;
  const auto space = std::filesystem::space(std::filesystem::path(layers_.layer_dir(0)).parent_path(), error);
  const int64_t lacking = error ? 0 : wish.least_free_bytes - static_cast<int64_t>(space.available);
  if (wish.least_free_bytes > 0 && lacking <= 0 && keep == 0) return total;
  if (lacking > 0) keep = keep == 0 ? total - lacking : std::min(keep, total - lacking);
  return std::max({keep, wish.reserved_bytes, int64_t{0}});
}

Task<Result<BuildCache::Pruned>> BuildCache::prune(Prune wish) {
  std::map<std::string, CacheUsage> wanted;  // by id
  int64_t total = 0, folders = 0;
  for (const auto& usage : co_await usages()) {
    if (!wish.wanted || wish.wanted(usage)) wanted.emplace(usage.id, usage);
    total += usage.size_bytes;
    if (usage.type != "regular") folders += usage.size_bytes;
  }
  const bool bounded = wish.reserved_bytes > 0 || wish.most_bytes > 0 || wish.least_free_bytes > 0;
  const int64_t keep = bounded ? bytes_to_keep(wish, total) : 0;
  if (bounded && total <= keep) co_return Pruned{};
  Images::BuildPrune images;
  images.all = wish.all;
  images.wanted = [&wanted](const Image& image) { return wanted.contains(shown_id(image.id)); };
  images.in_use = [this](const std::string& id) { return has_container(id); };
  images.keep_bytes = std::max<int64_t>(keep - folders, 0);
  CO_TRY(const Images::BuildPruned gone, co_await images_.prune_builds(std::move(images)));
  Pruned out{.bytes = gone.bytes};
  for (const auto& id : gone.ids) out.entries.emplace_back(id, wanted.at(shown_id(id)));
  const auto drop = [&](const CacheFolder& folder, auto& owner) -> Task<void> {
    const auto usage = wanted.find(folder.name);
    if (folder.in_use || usage == wanted.end() || (bounded && total - out.bytes <= keep)) co_return;
    if (!co_await owner.remove(folder.name)) co_return;
    out.entries.emplace_back(*usage);
    out.bytes += usage->second.size_bytes;
  };
  for (const auto& folder : contexts_.all()) co_await drop(folder, contexts_);
  if (wish.all || wish.wanted)  // what a command has gathered costs more to get again
    for (const auto& folder : mounts_.all()) co_await drop(folder, mounts_);
  co_return out;
}

}  // namespace panal
