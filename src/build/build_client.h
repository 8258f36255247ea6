// A client that hands over what a build asks for, when it asks: BuildKit's. Of a classic one all that there
// is comes at the begin.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "build/cache/cache_image.h"
#include "image/registry.h"
#include "io/stream.h"

namespace panal {

/// A folder of files that COPY and mounts may take from.
struct BuildContext {
  std::string root;
  std::vector<std::string> ignore;  // lines of .dockerignore
  std::string identity;             // the same for the same content; "": it is not known
  bool only_dockerfile = false;     // an address had nothing else
};

/// What --build-context has under a name: an image, an address, or a folder.
struct NamedContext {
  std::string address;
  std::string image_id, image_name;  // image_name: it may have to be pulled
  BuildContext folder;
};

class BuildClient {
 public:
  virtual ~BuildClient() = default;
  /// Brings the context. `paths`: what is needed of it; nullopt: all.
  virtual Task<Result<BuildContext>> context(std::optional<std::vector<std::string>> paths) = 0;
  virtual Task<Result<std::optional<NamedContext>>> named(std::string name) = 0;
  /// None: the client has no such secret.
  virtual Task<Result<std::optional<std::string>>> secret(std::string id) = 0;
  /// The client's SSH agent at a socket of this path, until it is ended; null: the client has none.
  virtual Task<Result<std::unique_ptr<LocalListener>>> agent(std::string id, std::string path) = 0;
  /// What other builds have done, as far as this client names it.
  virtual Task<std::vector<CacheImage>> caches() = 0;
  virtual Task<Result<RegistryAuth>> credentials(std::string registry) = 0;
};

}  // namespace panal
