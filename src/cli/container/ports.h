// Formats a container's ports for the PORTS column.
#pragma once
#include "base/json.h"

namespace panal::cli {

// Returns text such as "0.0.0.0:8080->80/tcp, 443/tcp". Consecutive ports are merged into a range unless the
// host port differs from the container port.
std::string format_container_ports(const JsonArray& ports);

}  // namespace panal::cli
