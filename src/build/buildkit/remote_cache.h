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

struct KitCacheWish {
  bool local = false;       // a folder of the client; else a registry
  std::string place;        // the folder or the image's name
  std::string digest;       // of the index, when it is read from a folder
  bool all_stages = false;  // mode=max
  bool may_fail = false;
  std::string unknown_type;  // of an import that this builder cannot read
};
/// An export of an unknown type is rejected. "inline" needs no entry: every image records its steps.
Result<std::vector<KitCacheWish>> kit_cache_exports(const kit::SolveRequest& request);
/// `cache_from`: the frontend option of that name, image names separated by commas.
Result<std::vector<KitCacheWish>> kit_cache_imports(const kit::SolveRequest& request,
                                                    const std::string& cache_from);

struct KitCacheParts {
  Images& images;
  Layers& layers;
  ImagePull& pull;
  ImagePush& push;
  Loop& loop;
};

class KitCaches {
 public:
  using Credentials = std::function<Task<Result<RegistryAuth>>(std::string registry)>;
  KitCaches(KitCacheParts parts, KitProgress& progress, std::shared_ptr<KitSession> session,
            Credentials credentials)
      : p_(parts), progress_(progress), session_(std::move(session)), credentials_(std::move(credentials)) {}

  /// What cannot be read is told and left out: the first build has no cache yet.
  Task<std::vector<CacheImage>> find(std::vector<KitCacheWish> wishes);
  /// `result`: the ids of the build's images, one for each platform; `stages`: of all that was built.
  Task<Result<>> keep(KitCacheWish wish, std::vector<std::string> result, std::vector<std::string> stages,
                      kit::SolveResponse& out);

 private:
  Task<Result<std::vector<CacheImage>>> in_registry(const KitCacheWish& wish);
  Task<Result<std::vector<CacheImage>>> in_folder(const KitCacheWish& wish);
  ClientLayout layout(const KitCacheWish& wish) const;
  Task<Result<>> push(const KitCacheWish& wish, const std::vector<std::string>& ids,
                      const std::string& vertex);
  Task<Result<>> write(const KitCacheWish& wish, const std::vector<std::string>& ids,
                       kit::SolveResponse& out);

  KitCacheParts p_;
  KitProgress& progress_;
  std::shared_ptr<KitSession> session_;
  Credentials credentials_;
};

}  // namespace panal
