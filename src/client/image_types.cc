#include "client/image_types.h"

#include "base/text.h"

namespace panal::client {

ImagePlatform ImagePlatform::parse(std::string_view text) {
  std::vector<std::string> parts = split(text, '/');
  parts.resize(3);
  return {.os = parts[0], .architecture = parts[1], .variant = parts[2]};
}

ImagePlatform ImagePlatform::decode(const Json& json) {
  return {.os = string_at(json, {"os"}),
          .architecture = string_at(json, {"architecture"}),
          .variant = string_at(json, {"variant"})};
}

std::string ImagePlatform::to_string() const {
  return os + "/" + architecture + (variant.empty() ? "" : "/" + variant);
}

std::string ImagePlatform::to_json() const {
  JsonObject out{{"os", os}, {"architecture", architecture}};
  if (!variant.empty()) out["variant"] = variant;
  return dump(out);
}

ImageManifest ImageManifest::decode(const Json& json) {
  return {.id = string_at(json, {"ID"}),
          .is_image = string_at(json, {"Kind"}) == "image",
          .platform = ImagePlatform::decode(object_at(json, {"ImageData", "Platform"})),
          .content_bytes = int_at(json, {"Size", "Content"}),
          .total_bytes = int_at(json, {"Size", "Total"}),
          .has_containers = !array_at(json, {"ImageData", "Containers"}).empty()};
}

ImageSummary ImageSummary::decode(const Json& json) {
  return {.id = string_at(json, {"Id"}),
          .tags = strings_at(json, {"RepoTags"}),
          .digests = strings_at(json, {"RepoDigests"}),
          .created = unix_time_at(json, {"Created"}),
          .size_bytes = int_at(json, {"Size"}),
          .shared_bytes = int_at(json, {"SharedSize"}),
          .container_count = int_at(json, {"Containers"}),
          .manifests = decode_list<ImageManifest>(json, {"Manifests"})};
}

ImageLayer ImageLayer::decode(const Json& json) {
  return {.id = string_at(json, {"Id"}),
          .created = unix_time_at(json, {"Created"}),
          .created_by = string_at(json, {"CreatedBy"}),
          .comment = string_at(json, {"Comment"}),
          .size_bytes = int_at(json, {"Size"})};
}

SearchResult SearchResult::decode(const Json& json) {
  return {.name = string_at(json, {"name"}),
          .description = string_at(json, {"description"}),
          .star_count = int_at(json, {"star_count"}),
          .is_official = bool_at(json, {"is_official"})};
}

DistributionInfo DistributionInfo::decode(const Json& json) {
  return {.digest = string_at(json, {"Descriptor", "digest"}),
          .platforms = decode_list<ImagePlatform>(json, {"Platforms"})};
}

}  // namespace panal::client
