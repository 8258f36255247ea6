// Holds the routing mesh's ports on this node, so that no host process or container can take them. A port
// that was already in use stays with its user, and the mesh takes it once that user is gone.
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
  /// Who else uses a port on this node.
  enum class Conflict { kNone, kLoopbackProcess, kProcess, kContainer };
  struct Host {
    std::function<Result<>(const PublishedPort&)> take;
    std::function<void(const PublishedPort&)> release;
    std::function<bool(const PublishedPort&)> is_reserved;
    std::function<bool()> has_ipv6;
  };
  explicit MeshPorts(Host host) : host_(std::move(host)) {}

  /// Takes the ports that are new and releases those that are no longer wanted.
  void hold(const std::set<Key>& wanted);
  /// Tries again to take the ports that were in use. Returns true if a conflict changed.
  bool retry(MonoTime now);

  Conflict conflict(const Key& key) const;
  /// Whether another program has the port on IPv6 only.
  bool has_ipv6_conflict(const Key& key) const;
  /// One sentence for each port that this node leaves to another user.
  std::vector<std::string> warnings() const;
  /// One sentence for each of these ports that the mesh could not take on this node.
  std::vector<std::string> warnings_for(const std::set<Key>& keys) const;

 private:
  struct State {
    bool held4 = false, held6 = false;
    Conflict conflict = Conflict::kNone;
    bool listener_was_gone = false;  // at the last check
  };
  class Listeners;
  void take(const Key& key, State& state, Listeners& listeners);
  Conflict find_conflict(const Key& key, Listeners& listeners) const;

  Host host_;
  std::map<Key, State> ports_;
  MonoTime listeners_checked_{};
};

}  // namespace panal
