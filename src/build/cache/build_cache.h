// What builds keep for the next one: images of steps, folders of RUN --mount=type=cache, contexts of clients.
#pragma once
#include "build/builder.h"
#include "build/cache/context_cache.h"

namespace panal {

struct CacheUsage {
  std::string id, type, description, parent;  // type: as BuildKit names it
  bool in_use = false, shared = false;
  int64_t size_bytes = 0, uses = 1;
  WallTime created;
  std::optional<WallTime> used;
  std::map<std::string, std::string> labels;
};

class BuildCache {
 public:
  BuildCache(Containers& containers, Images& images, Layers& layers, CacheMounts& mounts,
             KitFolders& contexts)
      : containers_(containers), images_(images), layers_(layers), mounts_(mounts), contexts_(contexts) {}
  Task<std::vector<CacheUsage>> usages();
  struct Prune {
    bool all = false;                               // also what images that stay were made of
    std::function<bool(const CacheUsage&)> wanted;  // empty: everything
    int64_t reserved_bytes = 0;                     // so much stays in any case
    int64_t most_bytes = 0, least_free_bytes = 0;   // nothing goes when this holds; 0: no matter
  };
  struct Pruned {
    std::vector<std::pair<std::string, CacheUsage>> entries;  // by their whole ids; as they were
    int64_t bytes = 0;
  };
  Task<Result<Pruned>> prune(Prune wish);

 private:
  int64_t bytes_to_keep(const Prune& wish, int64_t total) const;
  bool has_container(const std::string& image_id) const;
  Containers& containers_;
  Images& images_;
  Layers& layers_;
  CacheMounts& mounts_;
  KitFolders& contexts_;
};

}  // namespace panal
