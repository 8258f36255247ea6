// The entry point for building images, for both the classic API and BuildKit clients. It creates builds and
// owns the state that they share: the cache mounts and the digests of COPY sources.
#pragma once
#include "builder/build.h"

namespace panal {

class Builder {
 public:
  explicit Builder(BuildDeps deps)
      : deps_(std::move(deps)), cache_mounts_(deps_.loop, deps_.dir + "/cache") {}
  // Removes the build directories that a killed daemon left behind. It lists them before it first suspends,
  // so new builds may start while it runs.
  Task<void> remove_stale_dirs();
  std::unique_ptr<Build> create_build(BuildRequest request, BuildClient* client = nullptr) {
    return std::make_unique<Build>(deps_, cache_mounts_, copy_digests_, std::move(request), client);
  }
  CacheMounts& cache_mounts() { return cache_mounts_; }

 private:
  BuildDeps deps_;
  CacheMounts cache_mounts_;
  CopyDigestCache copy_digests_;
};

}  // namespace panal
