// Published ports of services.
#pragma once
#include "base/json.h"

namespace panal::cli {

/// "8080:80", "7000-7001:70-71/udp" or "published=80,target=80,mode=host": a PortConfig for each.
Result<JsonArray> parse_service_port(const std::string& text);
/// Takes what "80[/udp]" names, or the long form with its mode.
Result<> remove_port(const std::string& text, JsonArray& ports);
/// "*:8080->80/tcp" of those that the whole swarm publishes.
std::string format_service_ports(const JsonArray& ports);

}  // namespace panal::cli
