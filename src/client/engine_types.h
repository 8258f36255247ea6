// The responses about networks, volumes, disk usage and changes to objects, with the fields that Panal's
// clients use. client/decode.h describes how they are decoded.
#pragma once
#include <optional>

#include "client/container_types.h"
#include "client/image_types.h"

namespace panal::client {

// The response to a request that creates or updates an object.
struct WriteResult {
  std::string id;
  std::vector<std::string> warnings;

  static WriteResult decode(const Json& json);
};

// One entry in the response to a removal or a prune.
struct Deletion {
  enum class Kind { kObject, kImageTag, kImageData };
  Kind kind = Kind::kObject;
  std::string name;

  static Deletion decode(const Json& json);
};

struct PruneReport {
  std::vector<Deletion> deletions;
  int64_t reclaimed_bytes = 0;

  // `list_key` names the list of deletions, such as "ImagesDeleted".
  static PruneReport decode(const Json& json, std::string_view list_key);
};

struct NetworkSummary {
  std::string id;
  std::string name;
  std::string driver;
  std::string scope;
  std::string created;  // RFC 3339, in the daemon's time zone
  bool has_ipv4 = true;
  bool has_ipv6 = false;
  bool is_internal = false;
  StringMap labels;

  static NetworkSummary decode(const Json& json);
};

struct VolumeSummary {
  std::string name;
  std::string driver;
  std::string scope;
  std::string mountpoint;
  StringMap labels;
  int64_t size_bytes = 0;  // The usage is reported only in DiskUsage, and is -1 if it is unknown.
  int64_t reference_count = 0;

  static VolumeSummary decode(const Json& json);
};

struct BuildCacheRecord {
  std::string id;
  std::string type;
  std::optional<WallTime> created;
  std::optional<WallTime> last_used;
  int64_t size_bytes = 0;
  int64_t usage_count = 0;
  bool is_in_use = false;
  bool is_shared = false;

  static BuildCacheRecord decode(const Json& json);
};

struct DiskUsage {
  int64_t layer_bytes = 0;
  std::vector<ImageSummary> images;
  std::vector<ContainerSummary> containers;
  std::vector<VolumeSummary> volumes;
  std::vector<BuildCacheRecord> build_cache;

  static DiskUsage decode(const Json& json);
};

struct LoginResult {
  std::string status;
  std::string identity_token;

  static LoginResult decode(const Json& json);
};

}  // namespace panal::client
