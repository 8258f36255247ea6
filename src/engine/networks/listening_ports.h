// Whether a task's program takes connections yet. The kernel tells nobody when a socket begins to listen, so
// whoever wants to know looks.
#pragma once
#include <cstdint>
#include <set>
#include <string_view>

namespace panal {

enum class ListenScope { kAnyAddress, kNotLoopback };
enum class SocketState { kListening, kUnconnected };  // of TCP; of UDP
/// Ports on which somebody listens, of a /proc/PID/net/tcp, tcp6, udp or udp6 (proc_net_tcp.rst).
std::set<uint16_t> listening_ports(std::string_view table, ListenScope scope = ListenScope::kAnyAddress,
                                   SocketState state = SocketState::kListening);

/// On all of these, in the network namespace of a process; false when that is gone.
bool is_listening_on_all(int pid, const std::set<uint16_t>& ports);
/// On one of these where others can reach it; no ports: on any.
bool is_listening_externally(int pid, const std::set<uint16_t>& ports);

}  // namespace panal
