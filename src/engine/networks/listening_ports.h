// Finds out which ports have a listening socket in a network namespace. The kernel sends no notification when
// a socket starts to listen, so callers poll.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string_view>

#include "base/result.h"
#include "io/tcp_listeners.h"

namespace panal {

// kLoopback leaves out the embedded DNS server.
enum class ListenScope { kAnyAddress, kNotLoopback, kLoopback };
enum class SocketState { kListening, kUnconnected };  // For TCP and UDP, respectively.
// Returns the local ports of the matching sockets in the text of /proc/PID/net/tcp, tcp6, udp or udp6.
std::set<uint16_t> listening_ports(std::string_view table, ListenScope scope = ListenScope::kAnyAddress,
                                   SocketState state = SocketState::kListening);

// Returns whether all of the TCP ports have a listener in the network namespace of the process. It is false
// if the process has exited, unless `ports` is empty. The agent uses it as the readiness check of a task that
// has published ports but no health check.
bool is_listening_on_all(int pid, const std::set<uint16_t>& ports);
// Returns whether one of the TCP ports has a listener on a non-loopback address. An empty set matches any
// port. This is the readiness check of a task on an overlay network that has neither published TCP ports nor
// a health check.
bool is_listening_externally(int pid, const std::set<uint16_t>& ports);
// Returns the listeners in the network namespace of the process. It takes milliseconds, because the kernel
// walks the connection table of the whole host.
Result<TcpListeners> read_tcp_listeners(int pid);

// It leaves out the listeners on a loopback address, and the connections from one.
struct TcpTable {
  std::map<uint64_t, uint16_t> listeners;  // their ports, by the inode of the socket
  std::set<uint16_t> connected_ports;      // the local ports of established connections
};
TcpTable parse_tcp_table(std::string_view table);
// It is as slow as read_tcp_listeners().
Result<TcpTable> read_tcp_table(int pid);

}  // namespace panal
