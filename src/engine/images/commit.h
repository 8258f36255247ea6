// Creates an image with at most one new layer, for `docker import`, `docker commit` and build steps. After a
// failure, no layer or blob of the new image remains.
#pragma once
#include "engine/images/images.h"

namespace panal {

struct ImageImportOptions {
  std::string reference;  // may be empty
  std::string message;
  std::vector<std::string> changes;  // Dockerfile instructions
  ImagePlatform platform = host_platform();
};

// A build step's history text, and the digest of everything that determines its result.
struct BuildStepKey {
  std::string created_by, key;
};
using BuildStepKeyProvider = std::function<Task<Result<BuildStepKey>>()>;

struct ImageCommitOptions {
  std::string reference;  // may be empty
  std::string author, comment, created_by;
  std::string parent;                  // the base image's ID; it may have been removed
  std::vector<std::string> chain_ids;  // the layers below the new one
  std::vector<std::string> changes;    // Dockerfile instructions
  ContainerConfig config;
  std::string build_key;                  // the cache key, if this is a build step
  std::optional<WallTime> created;        // defaults to now
  std::optional<ImagePlatform> platform;  // used if there is no parent
  // Set for a hit in an imported build cache. The step's layer already exists as the last of `chain_ids`, so
  // its history entry is not marked as empty.
  bool reuses_cached_layer = false;
  std::vector<HistoryEntry> preceding_history;  // steps without a layer between `parent` and this one
  // For a step whose cache key is computed while its layer is written. If set, it is called afterwards, and
  // its result replaces `created_by` and `build_key`.
  BuildStepKeyProvider late_step_key;
};

// Writes the tar of a new layer. If it writes no bytes, the image gets no new layer.
using LayerProducer = std::function<Task<Result<>>(Sink)>;

class ImageCommitter {
 public:
  ImageCommitter(Loop& loop, Images& images, LayerStore& files)
      : loop_(loop), images_(images), files_(files) {}

  // Both return the ID of the new image. `write_layer` may be null.
  Task<Result<std::string>> import(Source source, ImageImportOptions options);
  Task<Result<std::string>> commit(ImageCommitOptions options, LayerProducer write_layer);

 private:
  struct NewLayer;
  Task<Result<NewLayer>> create_layer(Source source, std::string dir, std::string parent_chain_id,
                                      LayerTable::Origin origin);
  Result<CommitConfigInput> inherit_from_parent(const ImageCommitOptions& options,
                                                std::vector<LayerBlob>& blobs) const;
  Result<Image> make_image(const std::string& config, const std::vector<LayerBlob>& blobs) const;

  Loop& loop_;
  Images& images_;
  LayerStore& files_;
};

}  // namespace panal
