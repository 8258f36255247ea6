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
  std::string url;
  std::string image_id, image_name;  // image_name: it may have to be pulled
  BuildContext files;
};

class BuildClient {
 public:
  virtual ~BuildClient() = default;
  /// Brings the context. `paths`: what is needed of it; nullopt: all.
  virtual Task<Result<BuildContext>> load_context(std::optional<std::vector<std::string>> paths) = 0;
  virtual Task<Result<std::optional<NamedContext>>> find_named_context(std::string name) = 0;
  /// None: the client has no such secret.
  virtual Task<Result<std::optional<std::string>>> get_secret(std::string id) = 0;
  /// The client's SSH agent at a socket of this path, until it is ended; null: the client has none.
  virtual Task<Result<std::unique_ptr<LocalListener>>> forward_ssh_agent(std::string id,
                                                                         std::string path) = 0;
  /// What other builds have done, as far as this client names it.
  virtual Task<std::vector<CacheImage>> import_caches() = 0;
  virtual Task<Result<RegistryAuth>> get_credentials(std::string registry) = 0;
};

}  // namespace panal
