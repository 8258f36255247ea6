// docker push: an image's layers, configuration and manifest to a registry. Layers travel packed: as they lie
// in the content store, or with gzip where they lie there plain. What they became is remembered, so that the
// next push sends nothing and the manifest stays the same.
#pragma once
#include "engine/images/pull.h"
#include "engine/images/registry/uploader.h"
#include "image/progress.h"

namespace panal {

/// What a registry gets under one name: layers, and then what names them.
struct PushContent {
  struct Layer {
    std::string blob, diff_id;  // digests: in the content store; of the plain tar
  };
  std::vector<Layer> layers;
  bool as_stored = false;  // also plain layers go as they are: the manifest is somebody else's
  struct Documents {
    std::vector<std::string> blobs;  // configurations and the like
    std::string manifest;
  };
  /// Asked for when the layers are there. `sent`: each as the registry has it, in the order of `layers`.
  std::function<Result<Documents>(const std::vector<LayerBlob>& sent)> documents;
};

class ImagePusher {
 public:
  ImagePusher(Loop& loop, RegistryClient& client, Images& images, LayerStore& layers, Events& events)
      : loop_(loop), client_(client), images_(images), layers_(layers), events_(events), slots_([&client] {
          return client.options().max_concurrent_uploads;
        }) {}

  /// `ref` with a tag: that one; without: every tag of the repository.
  Task<Result<>> push(ImageRef ref, RegistryAuth auth, std::shared_ptr<CancelToken> cancel,
                      ProgressCallback report);
  /// An image by its id under any name; it needs none here. Without a tag only its digest finds it there. The
  /// manifest as the registry has it.
  Task<Result<std::string>> push_image(std::string id, ImageRef ref, RegistryAuth auth,
                                       std::shared_ptr<CancelToken> cancel, ProgressCallback report);
  struct PlatformImage {
    std::string id;
    ImagePlatform platform;
  };
  /// Several images by their digests, and under `ref` the index that names them. The index.
  Task<Result<std::string>> push_index(std::vector<PlatformImage> images, ImageRef ref, RegistryAuth auth,
                                       std::shared_ptr<CancelToken> cancel, ProgressCallback report,
                                       std::map<std::string, std::string> annotations = {});

 private:
  struct Job;
  /// The manifest.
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
