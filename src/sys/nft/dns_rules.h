// Presents a container's resolver at 127.0.0.11:53 while it listens on another port, so that port 53 stays
// free for the container's own processes. The rules rewrite ports statelessly, so they do not enable
// conntrack in the container's namespace.
#pragma once
#include <cstdint>

#include "base/result.h"

namespace panal::nft {

// Loads the rules into the calling thread's namespace, replacing those of an earlier daemon. It uses netlink,
// so that starting a container needs no nft process.
Result<> redirect_dns(uint16_t udp_port, uint16_t tcp_port);

}  // namespace panal::nft
