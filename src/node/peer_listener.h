// Accepts connections from other nodes on the ports that this node's role requires, and keeps the transport's
// roster current, so that a removed or demoted node loses its access even on an open connection.
#pragma once
#include "io/timer.h"
#include "node/agent_host.h"
#include "node/roster.h"

namespace panal {

class PeerListener {
 public:
  PeerListener(const MemberContext& context, const ManagerHost& host, AgentHost& agent);

  // Opens the ports for the current role and listen address. It does nothing if they are already open.
  // Clearing the node's identity closes them.
  Result<> listen() { return listen_at(deps_.membership()); }
  Result<> listen_at(const NodeAddresses& addresses);
  // While the host lacks the listen address, listen() falls back to the loopback interface instead of
  // failing. Returns true if the value has changed.
  bool set_address_missing(bool missing) { return std::exchange(address_missing_, missing) != missing; }

 private:
  struct Binding {
    NodeRole role;
    std::string ip;
    uint16_t management_port = 0;
    bool operator==(const Binding&) const = default;
  };

  Result<> bind(const Binding& binding);
  void schedule_recheck(Duration delay, int remaining);

  MemberContext deps_;
  const std::shared_ptr<SwarmRoster> roster_;
  std::optional<Binding> bound_;
  bool address_missing_ = false;
  Timer recheck_timer_;
};

}  // namespace panal
