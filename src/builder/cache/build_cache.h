// Reports and prunes everything that builds keep for reuse: step images, cache mounts and copies of client
// contexts. Pruning never removes an entry that is in use.
#pragma once
#include "builder/cache/context_cache.h"
#include "builder/cache/filter.h"
#include "builder/cache/step_cache.h"
#include "engine/containers/containers.h"

namespace panal {

class BuildCache {
 public:
  BuildCache(Loop& loop, Containers& containers, Images& images, LayerStore& layers, CacheMounts& mounts,
             ContextCache& contexts)
      : containers_(containers),
        images_(images),
        steps_(loop, images),
        layers_(layers),
        mounts_(mounts),
        contexts_(contexts) {}
  Task<std::vector<CacheUsage>> list_usage();
  struct PruneOptions {
    bool all = false;                                // includes the steps of listed images
    std::function<bool(const CacheUsage&)> filter;   // empty selects everything
    int64_t reserved_bytes = 0;                      // pruning stops once the cache is no larger than this
    int64_t max_used_bytes = 0, min_free_bytes = 0;  // pruning stops once both are met; 0 is unset
  };
  struct PruneResult {
    std::vector<std::pair<std::string, CacheUsage>> entries;  // by full ID, as before the removal
    int64_t bytes = 0;
  };
  // Removes step images first, then copies of contexts, and then, only with `all` or a filter, cache mounts.
  Task<Result<PruneResult>> prune(PruneOptions options);
  // Set by the API. Returns the IDs of the images that the swarm's services need, which a prune keeps.
  std::function<Task<std::set<std::string>>()> find_service_images;

 private:
  int64_t bytes_to_keep(const PruneOptions& options, int64_t total) const;
  bool has_container(const std::string& image_id) const;
  Containers& containers_;
  Images& images_;
  StepCache steps_;
  LayerStore& layers_;
  CacheMounts& mounts_;
  ContextCache& contexts_;
};

}  // namespace panal
