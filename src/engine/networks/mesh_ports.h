// Binds the routing mesh's ports on this node, so that no host process or container can take them. A port
// that was already in use stays with its user, and the mesh binds it once it is free.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "model/endpoint.h"

namespace panal {

class MeshPorts {
 public:
  using Key = std::pair<std::string, uint16_t>;  // protocol, port
  // What else uses a port on this node.
  enum class Conflict { kNone, kLoopbackProcess, kProcess, kContainer };
  struct Deps {
    // PortAllocator provides these, so that the mesh and the containers share one table of host ports.
    std::function<Result<>(const PublishedPort&)> acquire;
    std::function<void(const PublishedPort&)> release;
    std::function<bool(const PublishedPort&)> is_reserved;
    std::function<bool()> has_ipv6;
  };
  explicit MeshPorts(Deps deps) : deps_(std::move(deps)) {}

  // Binds the new ports and releases those that are no longer wanted. Those that are also in `loopback` are
  // bound to 127.0.0.1 and ::1 instead of all addresses.
  void reconcile(const std::set<Key>& wanted, const std::set<Key>& loopback = {});
  void set_service_names(std::map<Key, std::string> names) { service_names_ = std::move(names); }
  // Tries again to bind the ports that were in use. Returns true if it has bound a port or a conflict has
  // changed.
  bool retry(MonoTime now);

  Conflict conflict(const Key& key) const;
  // Returns whether the mesh has bound the port on IPv4 but not on IPv6, because the IPv6 port was in use or
  // the host has no IPv6. The mesh then does not serve the port over IPv6.
  bool lacks_ipv6_binding(const Key& key) const;
  // Returns the name of the container that publishes the port, or an empty string.
  using FindContainer = std::function<std::string(const Key&)>;
  // One sentence for each port that this node leaves to another user.
  std::vector<std::string> warnings(const FindContainer& find_container = {}) const;
  // One sentence for each of these ports that a container or host process uses, whether or not the mesh
  // publishes it. Service requests return them, and the HTTP ingress uses them to test whether a port is
  // free.
  std::vector<std::string> warnings_for(const std::set<Key>& keys, const std::string& service = "",
                                        const FindContainer& find_container = {}) const;

 private:
  struct State {
    bool is_loopback = false;
    bool has_ipv4 = false, has_ipv6_relay = false;
    Conflict conflict = Conflict::kNone;
    bool listener_was_missing = false;  // Lets a restarting process keep its port for one more check.
  };
  class Listeners;
  void try_acquire(const Key& key, State& state, Listeners& listeners);
  Conflict find_conflict(const Key& key, Listeners& listeners) const;

  Deps deps_;
  std::map<Key, State> ports_;
  std::map<Key, std::string> service_names_;
  MonoTime listeners_checked_{};
};

}  // namespace panal
