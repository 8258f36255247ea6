// The records that one node stores for its images and layers.
#pragma once
#include "model/container.h"

namespace panal {

// An image reference, split according to the grammar of the distribution specification.
struct ImageRef {
  std::string domain, path, tag, digest;  // the digest is "sha256:..."
  // The short name without tag or digest, as Docker shows it: "alpine", "localhost:5000/app".
  std::string familiar_name() const;
  // The short reference: "alpine:latest", or "alpine:latest@sha256:..." with a digest.
  std::string familiar() const;
  // The fully qualified reference: "docker.io/library/alpine:latest".
  std::string full() const;
};

struct HistoryEntry {
  std::string created, created_by, author, comment;
  bool empty_layer = false;
};

struct Image {
  PANAL_RECORD(Image);
  std::string id;                 // "sha256:" and the digest of the config blob
  std::vector<std::string> tags;  // short references, sorted
  std::string manifest_digest;    // of the OCI manifest in the content store
  std::string manifest;           // the manifest's bytes
  std::string index;              // the bytes of the registry's image index, if there was one
  // The manifest that was pushed, if the push compressed layers that are stored uncompressed here.
  std::string pushed_manifest;
  std::string pushed_digest;
  // Whether `digest` is the image ID or the digest of one of the image's manifests.
  bool has_digest(const std::string& digest) const {
    return digest == id || digest == manifest_digest || (!pushed_manifest.empty() && digest == pushed_digest);
  }
  std::map<std::string, std::string> annotations;  // added to the manifest on push or save
  std::vector<std::string> repo_digests;           // "alpine@sha256:...", sorted
  std::string config_json;                         // the config blob, unmodified
  std::string architecture, os, variant, author, created, comment;
  ContainerConfig config;
  std::vector<std::string> diff_ids, chain_ids;
  std::vector<std::string> layer_digests;  // the blob digests from the manifest
  std::vector<HistoryEntry> history;
  int64_t size_bytes = 0;  // the unpacked size
  WallTime created_at, tagged_at;
  // For the result of a build step: the image that the step started from, and the step's cache key. The build
  // cache consists of all images that have a key.
  std::string parent, build_key;
  // For the result of a build: the last steps of its other stages, which are not among its parents.
  std::vector<std::string> stage_images;
  bool build_step = false;  // an intermediate image of a build
  int64_t cache_hits = 0;
  // When the image was committed or last matched in the build cache, which is pruned in this order.
  // Containers do not update it.
  WallTime used_at;
  std::string build_ref;  // the BuildKit solve that produced the image on this node, if any
  WallTime built_at;
  // The boot ID at the time of writing, until the image's blobs are known to be synced to disk.
  std::string boot_id;
  bool from_peer = false;  // copied from another node; no user built, loaded or tagged it here
  bool pulled_for_tasks =
      false;  // the swarm fetched it, and no user has pulled, built, tagged or loaded it here
  // Intermediate images are listed only on request, and are removed with their children.
  bool is_hidden() const { return build_step && tags.empty(); }
};

struct Layer {
  std::string chain_id, diff_id, blob_digest;
  int64_t number = 0;  // names the layer's directory in the layer store
  int64_t size_bytes = 0;
  std::string boot_id;        // as Image::boot_id, for the directory and the blob
  std::string pushed_digest;  // the digest of an uncompressed blob after a push compressed it
  // The size of that compressed blob. With both, a later push can check the registry without compressing.
  int64_t pushed_bytes = 0;
};

}  // namespace panal
