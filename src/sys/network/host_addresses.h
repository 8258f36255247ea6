// Reads the addresses and routes of the calling thread's network namespace. The calls do not wait for the
// network.
#pragma once
#include "io/host_network.h"

namespace panal {

// See HostNetwork for both.
Result<std::vector<InterfaceAddress>> list_interface_addresses();
std::string route_source_address(const std::string& destination);

}  // namespace panal
