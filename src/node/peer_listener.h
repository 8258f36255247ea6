// Accepts connections from other nodes on the ports that this node's role requires, and keeps the transport's
// roster current, so that a removed or demoted node loses its access even on an open connection.
//
// The roster is the list of the swarm's nodes and their roles, by which the transport authorizes calls.
#pragma once
#include "node/manager_host.h"
#include "node/roster.h"

namespace panal {

class PeerListener {
 public:
  PeerListener(Loop& loop, Transport& transport, const NodeIdentity& identity, const ManagerHost& host);

  // Opens the ports for the current role and listen address. It does nothing if they are already open.
  Result<> listen();
  // While the host lacks the listen address, listen() falls back to the loopback interface instead of
  // failing. Returns true if the value has changed.
  bool set_address_missing(bool missing) { return std::exchange(address_missing_, missing) != missing; }
  void update_roster(const Assignments& assignments);
  // Forgets the open ports and the roster. Call it when the node's identity is cleared, which is what closes
  // the ports.
  void reset();
  void stop();

 private:
  struct Binding {
    NodeRole role;
    std::string ip;
    uint16_t management_port = 0;
    bool operator==(const Binding&) const = default;
  };

  Result<> bind(const Binding& binding);
  void schedule_recheck(Duration delay, int remaining);

  Loop& loop_;
  Transport& transport_;
  const NodeIdentity& identity_;
  const std::shared_ptr<SwarmRoster> roster_;
  std::optional<Binding> bound_;
  bool address_missing_ = false;
  std::optional<TimerId> recheck_timer_;
  bool stopping_ = false;
};

}  // namespace panal
