// IPsec in the kernel (linux/xfrm.h): what is sent to the port of an encrypted network leaves as ESP or not
// at all, and what comes there in the clear is dropped. Blocking, in the calling thread's namespace.
#pragma once
#include "io/kernel_network.h"

namespace panal::ipsec {

/// Makes it so; true: something was not as it is now. Before there are neighbours it forbids all packets to
/// that port.
Result<bool> reconcile(const OverlayEncryption& encryption);
Result<> remove_all(uint16_t port);

}  // namespace panal::ipsec
