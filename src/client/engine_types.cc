#include "client/engine_types.h"

namespace panal::client {

// Swarm objects have an "ID" and others an "Id". Networks have a single "Warning".
WriteResult WriteResult::decode(const Json& json) {
  WriteResult out{.id = string_at(json, {find_at(json, {"ID"}) ? "ID" : "Id"}),
                  .warnings = strings_at(json, {"Warnings"})};
  if (std::string warning = string_at(json, {"Warning"}); !warning.empty())
    out.warnings.push_back(std::move(warning));
  return out;
}

Deletion Deletion::decode(const Json& json) {
  if (std::string tag = string_at(json, {"Untagged"}); !tag.empty()) return {Kind::kImageTag, std::move(tag)};
  if (std::string id = string_at(json, {"Deleted"}); !id.empty()) return {Kind::kImageData, std::move(id)};
  return {Kind::kObject, str(json)};
}

PruneReport PruneReport::decode(const Json& json, std::string_view list_key) {
  return {.deletions = decode_list<Deletion>(json, {list_key}),
          .reclaimed_bytes = int_at(json, {"SpaceReclaimed"})};
}

NetworkSummary NetworkSummary::decode(const Json& json) {
  return {.id = string_at(json, {"Id"}),
          .name = string_at(json, {"Name"}),
          .driver = string_at(json, {"Driver"}),
          .scope = string_at(json, {"Scope"}),
          .created = string_at(json, {"Created"}),
          .has_ipv4 = string_at(json, {"EnableIPv4"}) != "false",  // API 1.48 added the field.
          .has_ipv6 = bool_at(json, {"EnableIPv6"}),
          .is_internal = bool_at(json, {"Internal"}),
          .labels = string_map_at(json, {"Labels"})};
}

VolumeSummary VolumeSummary::decode(const Json& json) {
  return {.name = string_at(json, {"Name"}),
          .driver = string_at(json, {"Driver"}),
          .scope = string_at(json, {"Scope"}),
          .mountpoint = string_at(json, {"Mountpoint"}),
          .labels = string_map_at(json, {"Labels"}),
          .size_bytes = int_at(json, {"UsageData", "Size"}),
          .reference_count = int_at(json, {"UsageData", "RefCount"})};
}

BuildCacheRecord BuildCacheRecord::decode(const Json& json) {
  return {.id = string_at(json, {"ID"}),
          .type = string_at(json, {"Type"}),
          .created = parse_rfc3339(string_at(json, {"CreatedAt"})),
          .last_used = parse_rfc3339(string_at(json, {"LastUsedAt"})),
          .size_bytes = int_at(json, {"Size"}),
          .usage_count = int_at(json, {"UsageCount"}),
          .is_in_use = bool_at(json, {"InUse"}),
          .is_shared = bool_at(json, {"Shared"})};
}

DiskUsage DiskUsage::decode(const Json& json) {
  return {.layer_bytes = int_at(json, {"LayersSize"}),
          .images = decode_list<ImageSummary>(json, {"Images"}),
          .containers = decode_list<ContainerSummary>(json, {"Containers"}),
          .volumes = decode_list<VolumeSummary>(json, {"Volumes"}),
          .build_cache = decode_list<BuildCacheRecord>(json, {"BuildCache"})};
}

LoginResult LoginResult::decode(const Json& json) {
  return {.status = string_at(json, {"Status"}), .identity_token = string_at(json, {"IdentityToken"})};
}

}  // namespace panal::client
