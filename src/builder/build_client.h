// The interface through which a build requests files, secrets and credentials from a BuildKit client. A
// classic build has no such client, because its request contains everything.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "image/registry_auth.h"
#include "io/stream.h"
#include "model/image.h"

namespace panal {

// A directory from which COPY, ADD and bind mounts read.
struct BuildContext {
  std::string root;
  std::vector<std::string> ignore;  // lines of .dockerignore
  // Lets COPY reuse the digests in the CopyDigestCache: equal identities imply equal content. "" if unknown.
  std::string identity;
  // Some files whose size has changed since the previous build. A step that copies one is rarely cached.
  std::vector<std::string> resized_files;
  bool only_dockerfile = false;  // the source was a Dockerfile, not an archive
};

// The value of a --build-context: a URL, an image or a directory.
struct NamedContext {
  std::string url;
  std::string image_id, image_name;  // `image_name` may need a pull
  BuildContext files;
};

// An image named by --cache-from, whose steps a build may reuse. Its layers are fetched only when a step
// needs them.
struct CacheImage {
  Image image;                                   // metadata from the image config
  std::function<Task<Result<>>()> fetch_layers;  // empty if the layers are local
};

class BuildClient {
 public:
  virtual ~BuildClient() = default;
  // Transfers the listed paths of the context, or all of it if `paths` is nullopt.
  virtual Task<Result<BuildContext>> load_context(std::optional<std::vector<std::string>> paths) = 0;
  // Returns the --build-context of this name, or nullopt if there is none.
  virtual Task<Result<std::optional<NamedContext>>> find_named_context(std::string name) = 0;
  // Returns nullopt if the client has no such secret.
  virtual Task<Result<std::optional<std::string>>> get_secret(std::string id) = 0;
  // Serves the client's SSH agent on a socket at `path` until the listener is closed. Returns null if the
  // client has no such agent.
  virtual Task<Result<std::unique_ptr<LocalListener>>> forward_ssh_agent(std::string id,
                                                                         std::string path) = 0;
  // Returns the images of the client's --cache-from sources.
  virtual Task<std::vector<CacheImage>> import_caches() = 0;
  virtual Task<Result<RegistryAuth>> get_credentials(std::string registry) = 0;
};

}  // namespace panal
