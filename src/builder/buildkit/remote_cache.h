// Implements `--cache-to` and `--cache-from`. An exported cache is an OCI index of the build's stage images,
// stored in a registry or in a directory of the client. A later build, on any machine, reuses the steps that
// match.
//
// A vertex is one step in BuildKit's progress output.
#pragma once
#include <string>
#include <vector>

#include "builder/build_client.h"
#include "builder/buildkit/progress.h"
#include "builder/buildkit/session/oci_layout.h"
#include "engine/images/pull.h"
#include "engine/images/push.h"

namespace panal {

struct RemoteCacheOptions {
  bool local = false;       // a client directory instead of a registry
  std::string location;     // the directory or the image reference
  std::string digest;       // of the index, for an import from a directory
  bool all_stages = false;  // mode=max
  bool ignore_error = false;
  std::string unknown_type;  // set if this builder cannot read the type
};
// Parses --cache-to, and rejects an unknown type. "inline" needs no entry: every image records its steps.
Result<std::vector<RemoteCacheOptions>> parse_cache_exports(const buildkit::SolveRequest& request);
// Parses --cache-from. An unknown type is kept, so that import_all() reports it. `cache_from` is the frontend
// option of that name: image names separated by commas.
Result<std::vector<RemoteCacheOptions>> parse_cache_imports(const buildkit::SolveRequest& request,
                                                            const std::string& cache_from);

struct RemoteCacheDeps {
  Images& images;
  LayerStore& layers;
  ImagePuller& pull;
  ImagePusher& push;
  Loop& loop;
};

class RemoteCaches {
 public:
  RemoteCaches(RemoteCacheDeps deps, BuildKitProgress& progress, std::shared_ptr<BuildKitSession> session)
      : deps_(deps), progress_(progress), session_(std::move(session)) {}

  // Returns the images of all caches. A cache that cannot be read is reported and skipped, because it does
  // not exist before the first build.
  Task<std::vector<CacheImage>> import_all(std::vector<RemoteCacheOptions> caches);
  // `result_ids` has one image for each platform. `stage_ids` are exported too with mode=max. With
  // `cache.ignore_error`, a failure appears only in the progress, and the call succeeds.
  Task<Result<>> export_cache(RemoteCacheOptions cache, std::vector<std::string> result_ids,
                              std::vector<std::string> stage_ids, buildkit::SolveResponse& out);

 private:
  Task<Result<std::vector<CacheImage>>> import_from_registry(const RemoteCacheOptions& cache);
  Task<Result<std::vector<CacheImage>>> import_from_directory(const RemoteCacheOptions& cache);
  ClientOciLayout open_layout(const RemoteCacheOptions& cache) const;
  Task<Result<>> export_to_registry(const RemoteCacheOptions& cache, const std::vector<std::string>& ids,
                                    const std::string& vertex);
  Task<Result<>> export_to_directory(const RemoteCacheOptions& cache, const std::vector<std::string>& ids,
                                     buildkit::SolveResponse& out);

  RemoteCacheDeps deps_;
  BuildKitProgress& progress_;
  std::shared_ptr<BuildKitSession> session_;
};

}  // namespace panal
