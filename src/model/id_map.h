// The mapping of a container's user and group IDs to the host's. An empty map leaves all IDs unchanged.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace panal {

struct IdRange {
  uint32_t container_id = 0, host_id = 0, count = 0;
  bool operator==(const IdRange&) const = default;
};

struct IdMap {
  std::vector<IdRange> uids, gids;
  bool empty() const { return uids.empty(); }
  // The host IDs of the container's root user and group.
  uint32_t root_uid() const { return uids.empty() ? 0 : uids.front().host_id; }
  uint32_t root_gid() const { return gids.empty() ? 0 : gids.front().host_id; }
  bool operator==(const IdMap&) const = default;
};

// Formats the ranges for /proc/PID/uid_map or gid_map.
std::string format_id_map(const std::vector<IdRange>& ranges);
// Returns the host ID for a container ID, or nullopt if it is not mapped. Unlike an empty IdMap, empty
// `ranges` map no ID.
std::optional<uint32_t> to_host_id(const std::vector<IdRange>& ranges, uint32_t container_id);

}  // namespace panal
