#include "engine/networks/mesh_ports.h"

#include <fmt/format.h>

#include "base/fd.h"
#include "base/log.h"
#include "engine/networks/listening_ports.h"

namespace panal {

// A host process keeps its port until it is missing at two checks in a row, so that it survives a restart.
static constexpr Duration kListenerCheckInterval = 5s;

// The host's listening sockets. Each table is read at most once, and only if it is needed.
class MeshPorts::Listeners {
 public:
  bool has(const Key& key, ListenScope at) {
    const auto& [protocol, port] = key;
    if (protocol != "tcp" && protocol != "udp") return false;
    const auto [it, is_new] = ports_.try_emplace({protocol, at});
    if (is_new)
      for (const char* family : {"", "6"})
        it->second.merge(
            listening_ports(read_file("/proc/self/net/" + protocol + family, 256 << 20).value_or(""), at,
                            protocol == "tcp" ? SocketState::kListening : SocketState::kUnconnected));
    return it->second.contains(port);
  }

 private:
  std::map<std::pair<std::string, ListenScope>, std::set<uint16_t>> ports_;
};

// Returns the host binding of a mesh port for one IP version. The IPv6 binding leads to the IPv4 port on the
// loopback address: NAT rules forward IPv6 traffic to tasks that accept it, and the daemon relays it for the
// others.
static PublishedPort binding(const MeshPorts::Key& key, bool is_loopback, bool ipv6) {
  PublishedPort port;
  port.protocol = key.first;
  port.host_port = key.second;
  port.host_ip = ipv6 ? "::" : "0.0.0.0";
  if (is_loopback) port.host_ip = ipv6 ? "::1" : "127.0.0.1";
  if (!ipv6) return port;
  port.container_ip = "127.0.0.1";
  port.port = key.second;
  return port;
}

// `service` is empty if its name is unknown.
static std::string describe(const MeshPorts::Key& key, MeshPorts::Conflict conflict,
                            const std::string& service = "",
                            const MeshPorts::FindContainer& find_container = {}) {
  std::string user = "a process";
  if (conflict == MeshPorts::Conflict::kContainer) {
    const std::string name = find_container ? find_container(key) : "";
    user = name.empty() ? "a container" : "the container " + name;
  }
  const bool loopback = conflict == MeshPorts::Conflict::kLoopbackProcess;
  return fmt::format("port {}/{} is in use by {} on this node, so the routing mesh does not publish {} {}",
                     key.second, key.first, user, service.empty() ? "it" : "the service " + service,
                     loopback ? "on this node's loopback addresses" : "here until it is free");
}

// Returns what uses the port on this node: a container, a process that other hosts can reach, or a process
// that listens only on loopback.
MeshPorts::Conflict MeshPorts::find_conflict(const Key& key, Listeners& listeners) const {
  if (deps_.is_reserved(binding(key, /*is_loopback=*/false, /*ipv6=*/false))) return Conflict::kContainer;
  if (listeners.has(key, ListenScope::kNotLoopback)) return Conflict::kProcess;
  return listeners.has(key, ListenScope::kAnyAddress) ? Conflict::kLoopbackProcess : Conflict::kNone;
}

// Binds the port on IPv4 and IPv6, or records in `state` what else uses it. The daemon relays IPv6 traffic to
// the IPv4 port. If something else holds that port, there is no relay, because it would expose that socket.
void MeshPorts::try_acquire(const Key& key, State& state, Listeners& listeners) {
  state.has_ipv4 = deps_.acquire(binding(key, state.is_loopback, /*ipv6=*/false)).has_value();
  state.has_ipv6_relay =
      state.has_ipv4 && deps_.has_ipv6() && deps_.acquire(binding(key, state.is_loopback, /*ipv6=*/true));
  const Conflict conflict = state.has_ipv4 ? Conflict::kNone : find_conflict(key, listeners);
  if (conflict != Conflict::kNone && conflict != state.conflict)
    log::warn("a port of the routing mesh is in use on this node",
              {{"port", fmt::format("{}/{}", key.second, key.first)}, {"error", describe(key, conflict)}});
  state.conflict = conflict;
  state.listener_was_missing = false;
}

void MeshPorts::reconcile(const std::set<Key>& wanted, const std::set<Key>& loopback) {
  std::erase_if(ports_, [&](const auto& port) {
    const auto& [key, state] = port;
    if (wanted.contains(key) && state.is_loopback == loopback.contains(key)) return false;
    if (state.has_ipv4) deps_.release(binding(key, state.is_loopback, /*ipv6=*/false));
    if (state.has_ipv6_relay) deps_.release(binding(key, state.is_loopback, /*ipv6=*/true));
    return true;
  });
  Listeners listeners;
  for (const auto& key : wanted)
    if (const auto [it, is_new] = ports_.try_emplace(key, State{.is_loopback = loopback.contains(key)});
        is_new)
      try_acquire(key, it->second, listeners);
}

bool MeshPorts::retry(MonoTime now) {
  const bool checks_listeners = now - listeners_checked_ >= kListenerCheckInterval;
  if (checks_listeners) listeners_checked_ = now;
  Listeners listeners;
  bool changed = false;
  for (auto& [key, state] : ports_) {
    if (state.has_ipv4) continue;
    // A container's reservation is in memory, so it is checked on every call. Other conflicts need the socket
    // tables in /proc, which are read only once per interval.
    if (state.conflict == Conflict::kContainer) {
      if (deps_.is_reserved(binding(key, state.is_loopback, /*ipv6=*/false))) continue;
    } else if (!checks_listeners) {
      continue;
    } else if (state.conflict != Conflict::kNone) {
      // A process that has just stopped listening may be restarting, so it keeps the port for one more check.
      const bool is_missing = !listeners.has(key, ListenScope::kAnyAddress);
      const bool was_missing = std::exchange(state.listener_was_missing, is_missing);
      if (is_missing && !was_missing) continue;
    }
    const Conflict before = state.conflict;
    try_acquire(key, state, listeners);
    changed |= state.has_ipv4 || state.conflict != before;
  }
  return changed;
}

MeshPorts::Conflict MeshPorts::conflict(const Key& key) const {
  const auto it = ports_.find(key);
  return it == ports_.end() ? Conflict::kNone : it->second.conflict;
}

bool MeshPorts::lacks_ipv6_binding(const Key& key) const {
  const auto it = ports_.find(key);
  return it != ports_.end() && it->second.has_ipv4 && !it->second.has_ipv6_relay;
}

std::vector<std::string> MeshPorts::warnings(const FindContainer& find_container) const {
  std::vector<std::string> out;
  for (const auto& [key, state] : ports_) {
    if (state.conflict == Conflict::kNone) continue;
    const std::string service = service_names_.contains(key) ? service_names_.at(key) : "";
    out.push_back("WARNING: " + describe(key, state.conflict, service, find_container));
  }
  return out;
}

std::vector<std::string> MeshPorts::warnings_for(const std::set<Key>& keys, const std::string& service,
                                                 const FindContainer& find_container) const {
  std::vector<std::string> out;
  Listeners listeners;
  for (const auto& key : keys) {
    const auto known = ports_.find(key);
    // A port that the mesh has not tried to bind yet is checked now.
    const Conflict found = known != ports_.end() ? known->second.conflict : find_conflict(key, listeners);
    if (found != Conflict::kNone) out.push_back(describe(key, found, service, find_container));
  }
  return out;
}

}  // namespace panal
