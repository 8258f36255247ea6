// `--cache-to` and `--cache-from`: the images that a build's stages have become, in a registry or in a folder
// of the client, under one index. Another machine's build takes from them the steps that it has, too.
#pragma once
#include <string>
#include <vector>

#include "build/buildkit/progress.h"
#include "build/buildkit/session/oci_layout.h"
#include "build/cache/cache_image.h"
#include "engine/images/pull.h"
#include "engine/images/push.h"

namespace panal {

struct RemoteCacheOptions {
  bool local = false;       // a folder of the client; else a registry
  std::string location;     // the folder or the image's name
  std::string digest;       // of the index, when it is read from a folder
  bool all_stages = false;  // mode=max
  bool ignore_error = false;
  std::string unknown_type;  // of an import that this builder cannot read
};
/// An export of an unknown type is rejected. "inline" needs no entry: every image records its steps.
Result<std::vector<RemoteCacheOptions>> parse_cache_exports(const kit::SolveRequest& request);
/// `cache_from`: the frontend option of that name, image names separated by commas.
Result<std::vector<RemoteCacheOptions>> parse_cache_imports(const kit::SolveRequest& request,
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
  using CredentialsProvider = std::function<Task<Result<RegistryAuth>>(std::string registry)>;
  RemoteCaches(RemoteCacheDeps deps, BuildKitProgress& progress, std::shared_ptr<BuildKitSession> session,
               CredentialsProvider credentials)
      : deps_(deps),
        progress_(progress),
        session_(std::move(session)),
        credentials_(std::move(credentials)) {}

  /// What cannot be read is told and left out: the first build has no cache yet.
  Task<std::vector<CacheImage>> import_all(std::vector<RemoteCacheOptions> caches);
  /// `result`: the ids of the build's images, one for each platform; `stages`: of all that was built.
  Task<Result<>> export_cache(RemoteCacheOptions cache, std::vector<std::string> result_ids,
                              std::vector<std::string> stage_ids, kit::SolveResponse& out);

 private:
  Task<Result<std::vector<CacheImage>>> import_from_registry(const RemoteCacheOptions& cache);
  Task<Result<std::vector<CacheImage>>> import_from_directory(const RemoteCacheOptions& cache);
  ClientOciLayout open_layout(const RemoteCacheOptions& cache) const;
  Task<Result<>> export_to_registry(const RemoteCacheOptions& cache, const std::vector<std::string>& ids,
                                    const std::string& vertex);
  Task<Result<>> export_to_directory(const RemoteCacheOptions& cache, const std::vector<std::string>& ids,
                                     kit::SolveResponse& out);

  RemoteCacheDeps deps_;
  BuildKitProgress& progress_;
  std::shared_ptr<BuildKitSession> session_;
  CredentialsProvider credentials_;
};

}  // namespace panal
