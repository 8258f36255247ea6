// Pushes the layers, config and manifest of an image to a registry. Compressed layers are sent as stored, and
// uncompressed ones are compressed with gzip during the upload. The resulting digests are recorded, so that
// the next push uploads nothing and produces the same manifest.
//
// To mount a blob is to have the registry take it from another of its repositories, which avoids the upload.
#pragma once
#include "engine/images/pull.h"
#include "engine/images/registry/uploader.h"
#include "image/progress.h"

namespace panal {

// The content that is pushed under one reference: the layers first, and then the documents that refer to
// them.
struct PushContent {
  struct Layer {
    std::string blob, diff_id;  // the digests of the stored blob and of its plain tar
  };
  std::vector<Layer> layers;
  bool as_stored = false;  // disables compression, to preserve a pulled manifest
  struct Documents {
    std::vector<std::string> blobs;  // such as the image config
    std::string manifest;
  };
  // Called after the layers are uploaded. `sent` describes them as the registry stores them, in the order of
  // `layers`.
  std::function<Result<Documents>(const std::vector<LayerBlob>& sent)> documents;
};

class ImagePusher {
 public:
  ImagePusher(Loop& loop, RegistryClient& client, Images& images, LayerStore& layers, Events& events)
      : loop_(loop), client_(client), images_(images), layers_(layers), events_(events), slots_([&client] {
          return client.options().max_concurrent_uploads;
        }) {}

  // Pushes the tag of `ref`, or every tag of the repository if `ref` has none. With `platform`, it pushes
  // only that variant, as a single-platform image.
  Task<Result<>> push(ImageRef ref, std::optional<ImagePlatform> platform, RegistryAuth auth,
                      std::shared_ptr<CancelToken> cancel, ProgressCallback report);
  // Pushes an image by ID to `ref`, which need not exist locally. Without a tag, it is pushed by digest.
  // Returns the manifest or the index as the registry stores it.
  Task<Result<std::string>> push_image(std::string id, ImageRef ref, RegistryAuth auth,
                                       std::shared_ptr<CancelToken> cancel, ProgressCallback report);
  struct PlatformImage {
    std::string id;
    ImagePlatform platform;
  };
  // Exports a build cache: pushes several images by digest, and their index as `ref`. Returns the index.
  Task<Result<std::string>> push_index(std::vector<PlatformImage> images, ImageRef ref, RegistryAuth auth,
                                       std::shared_ptr<CancelToken> cancel, ProgressCallback report);

 private:
  struct Job;
  struct Target;
  Task<Result<std::string>> push_variant(Image image, bool as_stored, Target target);
  Task<Result<>> push_attestation(ImageAttestation attestation, Target target);
  Task<Result<std::string>> push_document(std::string text, Target target);
  Task<Result<std::string>> push_multi_platform(std::string id, Target target);
  Task<Result<std::string>> push_tag(std::optional<ImagePlatform> platform, Target target);
  // Pushes `content` under the tag of `ref`, or by digest if it has none. Returns the pushed manifest.
  Task<Result<std::string>> push_content(ImageRef ref, PushContent content, RegistryAuth auth,
                                         std::shared_ptr<CancelToken> cancel, ProgressCallback report);
  Result<> prepare(Job& job) const;
  Task<Result<>> probe_registry(RegistrySession& session, Job& job);
  Task<Result<>> send(RegistrySession& session, Job& job);
  Task<void> send_layer(RegistrySession& session, Job& job, size_t layer_index);
  std::map<std::string, std::string> mount_sources(const ImageRef& ref) const;

  Loop& loop_;
  RegistryClient& client_;
  Images& images_;
  LayerStore& layers_;
  Events& events_;
  TransferSlots slots_;
};

}  // namespace panal
