// The table that load-balances the virtual IPs of services, in the namespace of each container on an overlay
// network. It must exist before the container's process starts, so it is loaded through netlink without
// running nft. Blocking, in the calling thread's namespace.
//
// An endpoint is the address of a task. The chain "nN" picks one of N slots at random, and a map assigns an
// endpoint to each slot; see slots_for(). An endpoint that has refused a connection is skipped for a few
// seconds, unless all have. The kernel does this alone, so it works while the daemons are down. The routing
// mesh has equivalent rules.
#pragma once
#include <set>

#include "base/result.h"

namespace panal::nft {

constexpr const char* kVipTable = "lb";
// kVipServices maps a virtual IP to the chain for its slot count, and kVipEndpoints maps {virtual IP, slot}
// to a task's address. kVipDown holds the virtual IPs without endpoints.
constexpr const char *kVipServices = "svc", *kVipEndpoints = "eps", *kVipDown = "down";

// Returns false if the table already existed.
Result<bool> create_vip_table();
void remove_vip_table();
// Returns the endpoints that are being skipped, so that the embedded resolver can omit them from responses.
std::set<std::string> refusing_addresses();

}  // namespace panal::nft
