// Formats a container as a row of `container ls` and `system df`.
#pragma once

#include "client/container_types.h"

namespace panal::cli {

// Returns the fields that list templates can use.
JsonObject container_row(const client::ContainerSummary& container, bool no_trunc);

// Returns text such as "0.0.0.0:8080->80/tcp, 443/tcp". Consecutive ports are merged into a range unless the
// host port differs from the container port.
std::string format_container_ports(std::vector<client::ContainerPort> ports);

}  // namespace panal::cli
