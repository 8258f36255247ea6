// The table that load-balances the virtual IPs of services, in the namespace of each container on an overlay
// network. It must exist before the container's process starts, so it is loaded through netlink without
// running nft. Blocking, in the calling thread's namespace.
//
// Endpoints are chosen through numbered slots: the chain "nN" picks one of N slots at random, and a map
// assigns an endpoint to each slot. See slots_for().
#pragma once
#include "base/result.h"

namespace panal::nft {

constexpr const char* kVipTable = "lb";
// kVipServices maps a virtual IP to the chain for its slot count, and kVipEndpoints maps {virtual IP, slot}
// to a task's address. kVipDown holds the virtual IPs without endpoints.
constexpr const char *kVipServices = "svc", *kVipEndpoints = "eps", *kVipDown = "down";

// Returns false if the table already existed.
Result<bool> create_vip_table();

}  // namespace panal::nft
