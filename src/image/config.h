// Parses and writes image configs and manifests, in the OCI format and Docker's superset of it.
#pragma once
#include <optional>

#include "base/result.h"
#include "image/index.h"
#include "io/layer_store.h"
#include "model/image.h"

namespace panal {

// Creates an Image from its config blob, with platform, runtime config, history, diff IDs and chain IDs.
// `digest` is the digest of the blob, and is not verified. Fails for an image that is not for Linux.
Result<Image> image_from_config(const std::string& config_json, const std::string& digest,
                                const LayerStore& hasher);
// The blob of a layer. `compression` is the suffix of its media type: "+gzip", "+zstd" or "".
struct LayerBlob {
  std::string digest;
  int64_t size_bytes = 0;
  std::string compression;
};
// Detects the compression from the first bytes of the file.
LayerBlob describe_layer_blob(const std::string& file, std::string digest, int64_t size_bytes);
// Returns the OCI image manifest for a config and its layers.
std::string make_manifest(const std::string& config_digest, size_t config_size,
                          const std::vector<LayerBlob>& layers);

// Replaces the layer descriptors whose blobs were compressed differently. If there are none, the text is
// returned unchanged.
Result<std::string> manifest_with_layers(const std::string& manifest, const std::vector<LayerBlob>& layers);

// Adds annotations to a manifest or an index. Without any, the text is returned unchanged.
Result<std::string> manifest_with_annotations(const std::string& manifest,
                                              const std::map<std::string, std::string>& annotations);

struct ManifestInfo {
  std::string config_digest, config_media_type;
  std::vector<std::string> layer_digests;
  std::vector<int64_t> layer_sizes;
  int64_t config_size = 0;
};
Result<ManifestInfo> parse_manifest(const std::string& json);

// Returns the config for `docker import`, which has one layer.
std::string make_import_config(const std::string& diff_id, const ContainerConfig& config,
                               const std::string& message, const std::string& created,
                               const ImagePlatform& platform);

// The input for the config of a commit or a build step. `entry` is appended to `history`.
struct CommitConfigInput {
  ContainerConfig config;
  std::vector<std::string> diff_ids;
  std::vector<HistoryEntry> history;
  HistoryEntry entry;
  ImagePlatform platform;
};
std::string make_commit_config(CommitConfigInput input);

}  // namespace panal
