#include "model/id_map.h"

namespace panal {

std::string format_id_map(const std::vector<IdRange>& ranges) {
  std::string out;
  for (const auto& range : ranges)
    out += std::to_string(range.container_id) + " " + std::to_string(range.host_id) + " " +
           std::to_string(range.count) + "\n";
  return out;
}

std::optional<uint32_t> to_host_id(const std::vector<IdRange>& ranges, uint32_t container_id) {
  for (const auto& range : ranges)
    if (container_id >= range.container_id && container_id - range.container_id < range.count)
      return range.host_id + (container_id - range.container_id);
  return std::nullopt;
}

}  // namespace panal
