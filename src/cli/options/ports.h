// Parses the --publish and --expose options of containers.
#pragma once
#include "base/json.h"

namespace panal::cli {

struct PortRange {
  int64_t first = 0, last = 0;
  size_t size() const { return static_cast<size_t>(last - first + 1); }
};
// Parses "80" or "80-90".
std::optional<PortRange> parse_port_range(std::string_view text);

// Adds "[IP:][HOST_PORT:]CONTAINER_PORT[/PROTOCOL]" to PortBindings and ExposedPorts.
Result<> add_published_port(const std::string& text, JsonObject& bindings, JsonObject& exposed);
Result<> add_exposed_port(const std::string& text, JsonObject& exposed);

}  // namespace panal::cli
