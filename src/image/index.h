// Parses and writes OCI image indexes and Docker manifest lists. It selects the image of an index that best
// matches a platform.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "image/platform.h"

namespace panal {

struct IndexEntry {
  std::string media_type, digest;
  int64_t size_bytes = 0;
  ImagePlatform platform;
  bool any_platform = false;  // the entry names no platform; `platform` is then the host's
};
IndexEntry make_index_entry(const std::string& manifest, std::string digest, ImagePlatform platform);
// Returns the image entries of an index, without attestations. Returns nullopt if the text is the manifest of
// one image, and rejects schema 1.
Result<std::optional<std::vector<IndexEntry>>> parse_index(std::string_view json);
inline constexpr const char* kOciIndexMediaType = "application/vnd.oci.image.index.v1+json";
std::string make_index(const std::vector<IndexEntry>& entries);
// Returns the best entry for a platform, or null if none is compatible.
const IndexEntry* choose_platform(const std::vector<IndexEntry>& entries, const ImagePlatform& wanted);

// The Accept header of a manifest request.
inline constexpr const char* kAcceptedManifestTypes =
    "application/vnd.docker.distribution.manifest.v2+json, "
    "application/vnd.docker.distribution.manifest.list.v2+json, "
    "application/vnd.oci.image.manifest.v1+json, application/vnd.oci.image.index.v1+json";
// Returns the declared media type of a manifest, or infers it from the fields.
std::string manifest_media_type(std::string_view json);

}  // namespace panal
