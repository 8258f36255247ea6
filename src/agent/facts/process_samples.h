// Reads from /proc what the processes of a container do. That works with every cgroup layout. Use it only on
// pool threads.
#pragma once
#include <set>

#include "agent/facts/conduct.h"
#include "base/result.h"

namespace panal {

// Leaves out the processes of execs, such as health checks. Fails if the kernel does not account for I/O.
Result<ProcessTotals> read_process_totals(int init_pid, const std::set<int>& pids);

struct SocketUse {
  std::set<uint16_t> ports;  // that listen on an address other than a loopback address
  bool has_accepted = true;  // The network namespace has had a connection to a listener, also from inside.
  bool has_connections = false;  // to such a port, from such an address
};
// Considers the TCP sockets in the network namespace of `init_pid`. Only the listeners of `pids` count.
Result<SocketUse> read_socket_use(int init_pid, const std::set<int>& pids);

}  // namespace panal
