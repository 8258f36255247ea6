// Announces the addresses of a container's new interface with gratuitous ARP (RFC 5227) and unsolicited
// neighbor advertisements (RFC 4861). A neighbor would otherwise keep sending to the MAC address of an
// address's previous owner until its cache entry expires.
#pragma once
#include "io/loop.h"
#include "io/network_plans.h"

namespace panal {

// The announcements also end early if the interface is removed.
Task<void> announce_addresses(Loop& loop, AttachPlan plan, CancelToken& stop);

}  // namespace panal
