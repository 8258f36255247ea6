// Parses the --publish and --expose options of containers.
#pragma once
#include "base/json.h"

namespace panal::cli {

// Adds "[IP:][HOST_PORT:]CONTAINER_PORT[/PROTOCOL]" to PortBindings and ExposedPorts.
Result<> add_published_port(const std::string& text, JsonObject& bindings, JsonObject& exposed);
// Adds "PORT[-PORT][/PROTOCOL]" to ExposedPorts, with one key per port.
Result<> add_exposed_port(const std::string& text, JsonObject& exposed);

}  // namespace panal::cli
