// Reads the addresses and routes of the calling thread's network namespace. The calls do not wait for the
// network.
#pragma once
#include "io/host_network.h"
#include "io/path_prober.h"

namespace panal {

// See HostNetwork::addresses(). It omits the floating address, so that a node never takes it for its own.
Result<std::vector<InterfaceAddress>> list_interface_addresses();
Result<std::vector<InterfaceAddress>> list_floating_addresses();

// Returns an empty string if no interface that is up has the address. The loopback interface is ignored.
Result<std::string> find_interface(const std::string& address);
// Describes the interface that has `address`, which is the source of this node's VXLAN packets. Returns a
// device without a name if there is no such interface.
Result<DataDevice> find_data_device(const std::string& address);

}  // namespace panal
