// Reads and writes images in an OCI layout directory of a BuildKit client. It serves local caches,
// `--build-context NAME=oci-layout://DIR` and `--output type=oci,tar=false`. Everything that it imports is
// verified by digest.
#pragma once
#include "builder/build_client.h"
#include "builder/buildkit/session/session.h"
#include "engine/images/images.h"

namespace panal {

// Reads and writes the blobs of such a directory, through containerd's content service.
class ClientContentStore {
 public:
  // `id` is the client's name for the store.
  ClientContentStore(std::shared_ptr<BuildKitSession> session, std::string id)
      : session_(std::move(session)), id_(std::move(id)) {}
  // Sends nothing if the store already has the blob.
  Task<Result<>> write_blob(std::string digest, int64_t size_bytes, Source data);
  // Returns a source that streams the blob. The caller must verify the digest.
  Source read_blob(std::string digest) const;
  // Reads a small blob, such as a manifest, into memory. It does not verify the digest either.
  Task<Result<std::string>> read_text(std::string digest) const;

 private:
  Result<std::unique_ptr<RpcStream>> open_stream(const char* method) const;
  std::shared_ptr<BuildKitSession> session_;
  std::string id_;
};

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
