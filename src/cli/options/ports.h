// Parses the --publish and --expose options, and formats the published ports of services.
#pragma once
#include "base/json.h"
#include "client/swarm_types.h"

namespace panal::cli {

// Adds "[IP:][HOST_PORT:]CONTAINER_PORT[/PROTOCOL]" to PortBindings and ExposedPorts.
Result<> add_published_port(const std::string& text, JsonObject& bindings, JsonObject& exposed);
// Adds "PORT[-PORT][/PROTOCOL]" to ExposedPorts, with one key per port.
Result<> add_exposed_port(const std::string& text, JsonObject& exposed);

// Parses "8080:80", "7000-7001:70-71/udp" or "published=80,target=80,mode=host" into one PortConfig per port.
Result<std::vector<PortConfig>> parse_service_port(const std::string& text);
// Formats the ingress ports as in "*:8080->80/tcp", merging consecutive ports into ranges.
std::string format_service_ports(std::vector<client::PublishedPort> ports);

}  // namespace panal::cli
