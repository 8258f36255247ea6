#include "engine/networks/listening_ports.h"

#include <algorithm>
#include <array>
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

namespace {

// TCP_LISTEN, TCP_ESTABLISHED, and TCP_CLOSE, which an unconnected UDP socket has.
constexpr std::string_view kListeningState = "0A", kEstablishedState = "01", kUnconnectedState = "07";

// It refers to the text of its table.
struct SocketRow {
  std::string_view address, peer_address, state, inode;
  uint16_t port = 0;
};

// A line looks like "0: 00000000:0BB8 00000000:0000 0A ...": a number, the local and remote address in hex,
// and the state. The tenth field is the inode.
std::vector<SocketRow> parse_socket_rows(std::string_view table) {
  const auto take_until = [](std::string_view& text, char separator) {
    const std::string_view taken = text.substr(0, text.find(separator));
    text = trim(text.substr(taken.size()));
    return taken;
  };
  std::vector<SocketRow> rows;
  for (table = trim(table); !table.empty();) {
    std::string_view line = take_until(table, '\n');
    std::array<std::string_view, 10> words;
    for (std::string_view& word : words) word = take_until(line, ' ');
    SocketRow row{take_until(words[1], ':'), take_until(words[2], ':'), words[3], words[9]};
    const std::string_view port = words[1];
    if (port.starts_with(':') &&
        std::from_chars(port.data() + 1, port.data() + port.size(), row.port, 16).ec == std::errc())
      rows.push_back(row);
  }
  return rows;
}

}  // namespace

std::set<uint16_t> listening_ports(std::string_view table, ListenScope scope, SocketState state) {
  const std::string_view wanted = state == SocketState::kListening ? kListeningState : kUnconnectedState;
  std::set<uint16_t> out;
  for (const SocketRow& row : parse_socket_rows(table))
    if (row.state == wanted && is_in_listen_scope(row.address, scope)) out.insert(row.port);
  return out;
}

TcpTable parse_tcp_table(std::string_view table) {
  TcpTable parsed;
  for (const SocketRow& row : parse_socket_rows(table)) {
    if (row.state == kListeningState && !is_loopback(row.address))
      parsed.listeners[parse_int(row.inode).value_or(0)] = row.port;
    if (row.state == kEstablishedState && !is_loopback(row.peer_address))
      parsed.connected_ports.insert(row.port);
  }
  return parsed;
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

static Result<std::string> read_tcp_text(int pid) {
  const std::string dir = "/proc/" + std::to_string(pid) + "/net";
  // A kernel without IPv6 has no such table. If the process has exited, the next read fails, too.
  const auto ipv6 = read_file(dir + "/tcp6");
  if (!ipv6 && ipv6.error().code != Code::kNotFound) return fail(ipv6.error());
  TRY(std::string table, read_file(dir + "/tcp"));
  if (ipv6) table += *ipv6;
  return table;
}

Result<TcpTable> read_tcp_table(int pid) {
  TRY(const std::string table, read_tcp_text(pid));
  return parse_tcp_table(table);
}

Result<TcpListeners> read_tcp_listeners(int pid) {
  TRY(const std::string table, read_tcp_text(pid));
  return TcpListeners{.reachable = listening_ports(table, ListenScope::kNotLoopback),
                      .loopback = listening_ports(table, ListenScope::kLoopback)};
}

}  // namespace panal
