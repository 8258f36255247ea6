// Lists listening sockets through the kernel's socket diagnostics. Unlike a read of /proc/PID/net/tcp, that
// does not walk the table of established connections, which all network namespaces share.
#pragma once
#include "base/result.h"
#include "io/tcp_listeners.h"

namespace panal {

// Returns the listeners in the network namespace of the process. It fails on a kernel without
// CONFIG_INET_DIAG. Use it only on pool threads.
Result<TcpListeners> query_tcp_listeners(int pid);

}  // namespace panal
