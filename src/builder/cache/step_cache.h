// The cache of build steps. Each step is a hidden image in the image store, identified by its parent and its
// `build_key`. This class finds such images, tracks their use and prunes the least recently used ones.
//
// A hidden image is an intermediate image without a tag, which the image list omits. All other images are
// listed.
#pragma once
#include <deque>

#include "engine/images/images.h"
#include "io/rootfs_files.h"

namespace panal {

class StepCache {
 public:
  StepCache(Loop& loop, Images& images) : loop_(loop), images_(images) {}

  // Returns the image ID of the cached result of a step on `parent` ("" for scratch), or "" on a miss. A hit
  // is recorded as a use. `platform` must match too, because the first step on scratch has no parent to imply
  // it.
  std::string find(const std::string& parent, const std::string& build_key, const ImagePlatform& platform);
  // Turns a step image into a regular image at the end of a build, and records the results of its stages.
  Result<> promote(const std::string& id, std::vector<std::string> stage_images);
  // Returns the size of the layers that no other image uses.
  int64_t unique_size(const Image& image) const { return image.size_bytes - images_.shared_size({&image}); }

  struct PruneOptions {
    bool all = false;                              // includes the steps of listed images
    std::function<bool(const Image&)> can_remove;  // required
    int64_t keep_bytes = 0;                        // the most recently used steps are kept up to this size
  };
  struct PruneResult {
    std::vector<std::string> ids;
    int64_t bytes = 0;
  };
  // Removes the step images that `options` selects, least recently used first. It never removes a pinned
  // image.
  Task<Result<PruneResult>> prune(PruneOptions options);

 private:
  std::set<std::string> ancestors_of_listed_images() const;

  Loop& loop_;
  Images& images_;
};

// Caches the digests of COPY sources that have a stable identity (an image ID or a context digest), so that
// later builds do not read those files again. It keeps the most recently added entries, in memory only.
class CopyDigestCache {
 public:
  const CopyDigest* find(const std::string& key) const;
  void insert(std::string key, CopyDigest digest);

 private:
  std::map<std::string, CopyDigest> digests_;
  std::deque<std::string> order_;  // insertion order, for eviction
};

}  // namespace panal
