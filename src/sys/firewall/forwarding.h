// The host's IP forwarding settings. Blocking, in the calling thread's namespace.
#pragma once
#include <vector>

#include "base/fd.h"
#include "sys/firewall/filter_table.h"

namespace panal::firewall {

Result<bool> is_forwarding(IpVersion version);
// For IPv6, this also changes accept_ra from 1 to 2 on all interfaces. disable_forwarding() does not undo
// that.
Result<> enable_forwarding(IpVersion version);
Result<> disable_forwarding(IpVersion version);

// Reports when any program writes the setting, even if the value stays the same. HostFirewall learns from it
// that another program needs the host to route.
struct ForwardingWatch {
  Fd inotify;
  std::vector<Fd> files;  // procfs would otherwise replace the watched inodes
};
Result<ForwardingWatch> watch_forwarding(IpVersion version);

}  // namespace panal::firewall
