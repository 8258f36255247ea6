// Configures IPsec in the kernel (linux/xfrm.h). Packets to the port of an encrypted network leave as ESP or
// not at all, and plaintext packets that arrive on it are dropped. Blocking, in the calling thread's
// namespace.
#pragma once
#include "io/kernel_network.h"

namespace panal::ipsec {

// Makes the kernel's associations and policies match `encryption`, and returns true if it added or replaced
// any. Without peers, it blocks all packets to the port.
Result<bool> reconcile(const OverlayEncryption& encryption);
Result<> remove_all(uint16_t port);

}  // namespace panal::ipsec
