#include "engine/networks/listening_ports.h"

#include <algorithm>
#include <charconv>

#include "base/fd.h"
#include "base/text.h"

namespace panal {

// Matches 127.0.0.0/8 and ::1 in little-endian byte order. A dual-stack socket, as Java creates, lists an
// IPv4 address in its mapped form, ::ffff:127.0.0.1.
static bool is_loopback(std::string_view address) {
  constexpr std::string_view kMappedPrefix = "0000000000000000FFFF0000";
  if (address.starts_with(kMappedPrefix)) address.remove_prefix(kMappedPrefix.size());
  return address.size() == 8 ? address.ends_with("7F") : address == "00000000000000000000000001000000";
}

static bool is_in_listen_scope(std::string_view address, ListenScope scope) {
  constexpr std::string_view kEmbeddedDnsAddress = "0B00007F";
  if (scope == ListenScope::kLoopback) return is_loopback(address) && address != kEmbeddedDnsAddress;
  return scope == ListenScope::kAnyAddress || !is_loopback(address);
}

// A line looks like "0: 00000000:0BB8 00000000:0000 0A ...": a number, the local and remote address in hex,
// and the state.
std::set<uint16_t> listening_ports(std::string_view table, ListenScope scope, SocketState state) {
  // The states are TCP_LISTEN (0A) and TCP_CLOSE (07), which an unconnected UDP socket has.
  const std::string_view wanted = state == SocketState::kListening ? "0A" : "07";
  std::set<uint16_t> out;
  for (const auto& line : split(table, '\n')) {
    std::string_view rest = trim(line);
    const auto next_field = [&rest] {
      const std::string_view found = rest.substr(0, rest.find(' '));
      rest = trim(rest.substr(found.size()));
      return found;
    };
    (void)next_field();
    const std::string_view local = next_field();
    (void)next_field();
    const size_t colon = local.find(':');
    if (next_field() != wanted || colon == std::string_view::npos) continue;
    if (!is_in_listen_scope(local.substr(0, colon), scope)) continue;
    const std::string_view port = local.substr(colon + 1);
    uint16_t number = 0;
    if (std::from_chars(port.data(), port.data() + port.size(), number, 16).ec == std::errc())
      out.insert(number);
  }
  return out;
}

static std::set<uint16_t> ports_of(int pid, ListenScope scope) {
  std::set<uint16_t> found;
  for (const char* table : {"/net/tcp", "/net/tcp6"})
    if (const auto text = read_file("/proc/" + std::to_string(pid) + table))
      found.merge(listening_ports(*text, scope));
  return found;
}

bool is_listening_on_all(int pid, const std::set<uint16_t>& ports) {
  return ports.empty() || std::ranges::includes(ports_of(pid, ListenScope::kAnyAddress), ports);
}

bool is_listening_externally(int pid, const std::set<uint16_t>& ports) {
  return std::ranges::any_of(ports_of(pid, ListenScope::kNotLoopback),
                             [&](uint16_t port) { return ports.empty() || ports.contains(port); });
}

Result<TcpListeners> read_tcp_listeners(int pid) {
  const std::string dir = "/proc/" + std::to_string(pid) + "/net";
  // A kernel without IPv6 has no such table. If the process has exited, the next read fails, too.
  const auto ipv6 = read_file(dir + "/tcp6");
  if (!ipv6 && ipv6.error().code != Code::kNotFound) return fail(ipv6.error());
  TRY(std::string table, read_file(dir + "/tcp"));
  if (ipv6) table += *ipv6;
  return TcpListeners{.reachable = listening_ports(table, ListenScope::kNotLoopback),
                      .loopback = listening_ports(table, ListenScope::kLoopback)};
}

}  // namespace panal
