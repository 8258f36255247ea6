// The record of a multi-platform image: an image index with its names, and the platforms of it that a node
// has. Each of those variants is an Image of its own. The record keeps the documents byte for byte, so its
// digest is the same on every node.
#pragma once
#include "image/index.h"

namespace panal {

struct ImageVariant {
  ImagePlatform platform;  // as the index lists it
  std::string digest;      // the manifest's digest, as the index lists it
  std::string image_id;
  // The manifest of the blobs that are stored here. The Image may refer to others, because images with the
  // same ID can differ in compression and annotations.
  std::string manifest;
  std::vector<std::string> layer_digests;
  std::string pushed_manifest;  // see Image::pushed_manifest
};

// A manifest of an index that describes a variant, such as its provenance or its SBOM.
struct ImageAttestation {
  std::string digest, manifest;
  std::string subject;             // the `digest` of the variant
  std::vector<std::string> blobs;  // the digests of its config and its layers
};

struct MultiPlatformImage {
  std::string id;     // the digest of `index`
  std::string index;  // the bytes of the image index; it may list platforms that this node lacks
  // The index that was pushed, if the push compressed layers or left out missing platforms.
  std::string pushed_index, pushed_digest;
  std::vector<std::string> tags, repo_digests;  // as in Image
  std::vector<ImageVariant> variants;           // in the order of the index; never empty
  std::vector<ImageAttestation> attestations;
  // The `digest` of the variant that a user pulled or loaded last. Inspection describes it by default.
  std::string last_pulled;
  WallTime tagged_at;
  bool from_peer = false;  // see Image::from_peer

  bool has_digest(const std::string& digest) const {
    return digest == id || (!pushed_index.empty() && digest == pushed_digest);
  }
  bool has_image(const std::string& image_id) const;
  // Returns the variant that runs best on `platform`, or null if none is compatible.
  const ImageVariant* find_variant(const ImagePlatform& platform) const;
  // Returns the variant for this host, or else the first one.
  const ImageVariant& default_variant() const;
  std::vector<ImagePlatform> platforms() const;
  // Returns the digests of the layer blobs of all variants, and of the blobs of all attestations.
  std::vector<std::string> blobs() const;
};

std::string encode_record(const MultiPlatformImage& image);
Result<MultiPlatformImage> decode_multi_platform_image(std::string_view json);

}  // namespace panal
