// Finds the interface that has an address, in the calling thread's network namespace. Blocking.
#pragma once
#include "io/path_prober.h"

namespace panal {

// Returns an empty string if no interface that is up has the address. The loopback interface is ignored.
Result<std::string> find_interface(const std::string& address);
// Describes the interface that has `address`, which is the source of this node's VXLAN packets. Returns a
// device without a name if there is no such interface.
Result<DataDevice> find_data_device(const std::string& address);

}  // namespace panal
