// The calls on images, registries and the build cache. Where a call has a `progress` sink, it receives JSON
// messages, one per line. Those messages also carry the errors that occur after the response has started.
#pragma once
#include "client/client.h"
#include "client/engine_types.h"

namespace panal::client {

// Platforms such as "linux/arm64". An empty list selects the default.
using PlatformList = std::vector<std::string>;

struct ImageListOptions {
  bool all = false;  // includes intermediate images
  bool with_manifests = false;
  Filters filters = {};
};

struct ImageRemoveOptions {
  bool force = false;
  bool keep_parents = false;
  PlatformList platforms = {};
};

struct PullOptions {
  std::string repository;
  std::string tag = {};  // a tag or a digest; empty pulls all tags
  std::string platform = {};
  Headers auth = {};
};

struct PushOptions {
  std::string repository;
  std::string tag = {};  // empty pushes all tags
  PlatformList platforms = {};
  Headers auth = {};
};

struct ImportOptions {
  std::string url = {};  // If it is empty, the client uploads `archive_fd`.
  int archive_fd = -1;
  std::string repository = {};
  std::string tag = {};
  std::string message = {};
  std::vector<std::string> changes = {};  // Dockerfile instructions
  std::string platform = {};
};

struct BuildCachePruneOptions {
  bool all = false;
  Filters filters = {};
  std::optional<int64_t> reserved_bytes = {};
  std::optional<int64_t> max_used_bytes = {};
  std::optional<int64_t> min_free_bytes = {};
};

class ImageApi {
 public:
  explicit ImageApi(const Client& client) : client_(client) {}

  Result<std::vector<ImageSummary>> list(const ImageListOptions& options) const;
  Result<Json> inspect_raw(const std::string& name, const PlatformList& platforms = {}) const;
  Result<std::vector<ImageLayer>> history(const std::string& name, const PlatformList& platforms = {}) const;
  Result<> tag(const std::string& name, const std::string& repository, const std::string& new_tag) const;
  Result<std::vector<Deletion>> remove(const std::string& name, const ImageRemoveOptions& options = {}) const;
  Result<PruneReport> prune(const Filters& filters) const;
  Result<PruneReport> prune_build_cache(const BuildCachePruneOptions& options) const;

  Result<> pull(const PullOptions& options, const BodySink& progress) const;
  Result<> push(const PushOptions& options, const BodySink& progress) const;
  Result<> save(const std::vector<std::string>& names, const PlatformList& platforms,
                const BodySink& sink) const;
  Result<> load(int archive_fd, bool quiet, const PlatformList& platforms, const BodySink& progress) const;
  Result<> import_filesystem(const ImportOptions& options, const BodySink& progress) const;

  Result<std::vector<SearchResult>> search(const std::string& term, std::optional<int64_t> limit,
                                           const Filters& filters) const;
  // Asks the image's registry, through the daemon.
  Result<DistributionInfo> inspect_in_registry(const std::string& reference, const Headers& auth = {}) const;

 private:
  const Client& client_;
};

}  // namespace panal::client
