// Reads and writes images in an OCI layout directory of a BuildKit client. It serves local caches,
// `--build-context NAME=oci-layout://DIR` and `--output type=oci,tar=false`. Everything that it imports is
// verified by digest.
#pragma once
#include "builder/buildkit/session/content_store.h"
#include "builder/cache/cache_image.h"
#include "engine/images/images.h"

namespace panal {

class ClientOciLayout {
 public:
  ClientOciLayout(Loop& loop, Images& images, LayerStore& layers, ClientContentStore content)
      : loop_(loop), images_(images), layers_(layers), content_(std::move(content)) {}

  // Returns the entries of an index, or nullopt if the digest names the manifest of one image.
  Task<Result<std::optional<std::vector<IndexEntry>>>> read_index(std::string digest) const;
  // Reads the manifest and the config. The layers are transferred on demand.
  Task<Result<CacheImage>> read_image(std::string digest) const;
  // Adds the image to the build cache and returns its ID. `digest` names a manifest or an index.
  Task<Result<std::string>> import_image(std::string digest, ImagePlatform platform) const;

  Task<Result<IndexEntry>> write_image(std::string id);
  // Writes the images and an index of them, and returns the descriptor of the index.
  Task<Result<IndexEntry>> write_index(std::vector<std::string> ids,
                                       std::map<std::string, std::string> annotations);

 private:
  Task<Result<>> fetch_image(Image image) const;
  Task<Result<std::string>> write_text(std::string text);

  Loop& loop_;
  Images& images_;
  LayerStore& layers_;
  ClientContentStore content_;
};

// Serializes an OCI descriptor.
std::string descriptor_json(const IndexEntry& entry);

}  // namespace panal
