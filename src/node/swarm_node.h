// The swarm side of a node, for the daemon's whole life, and the API's only entry point to it. It runs on the
// event loop's thread. Its queries work in every phase of the membership.
#pragma once
#include "node/image_authorizer.h"
#include "node/join_server.h"
#include "node/membership_driver.h"
#include "node/prefetch_server.h"

namespace panal {

// Each is empty unless it explains why the node is not connected.
struct ConnectionErrors {
  std::string address;    // See AddressTracker::error().
  std::string transport;  // See TransportReconciler::error().
  std::string agent;      // The last error of the agent's connection to the managers.
};

class SwarmNode {
 public:
  explicit SwarmNode(SwarmDeps deps);

  MembershipDriver& driver() { return driver_; }
  // The API sets these before the driver resumes the membership.
  ManagerHooks& hooks() { return hooks_; }
  Signal<>& membership_changed() { return identity_.membership_changed; }

  // Extends the leases of cluster volumes, so that no task is paused while the daemon restarts. Call it
  // before shutdown(). It returns within a few seconds.
  Task<void> prepare_restart();
  // Stops the agent and the background work. The containers keep running.
  void shutdown();
  // Waits after shutdown() until all coroutines have finished. A process that exits does not need to call it.
  Task<void> wait_stopped();

  const membership::State& state() const { return identity_.state(); }
  const Membership& membership() const { return identity_.membership(); }
  const std::string& node_id() const { return membership().node_id; }
  // Returns true if the node is in a swarm, even if it is locked or disconnected.
  bool is_member() const { return state().is_member(); }
  bool is_locked() const { return identity_.is_locked(); }
  // Returns true if the agent has a session with the leader.
  bool is_connected() const;
  ConnectionErrors connection_errors() const;
  TransportSettings transport_settings() const;
  // Returns the name of the user's VPN device if the node's overlay traffic uses one, or an empty string.
  std::string vpn_device() const {
    return deps_.network.find_vpn_interface(membership().data_path_address());
  }
  // Returns the addresses to try, the likely leader first.
  std::vector<std::string> manager_addresses() const;

  // Returns null on a worker and outside a swarm, and not_manager_error() then says why.
  ManagerPtr manager() const { return driver_.manager(); }
  Error not_manager_error() const { return driver_.not_manager_error(); }
  Result<ManagerPtr> require_manager() const;

  CaServer& ca() { return ca_; }
  const CaServer& ca() const { return ca_; }
  ImagePeers& images() { return *deps_.images; }
  Executor& executor() { return deps_.executor; }
  // What this node observes about its own workloads, also outside a swarm. It is null only in the simulator.
  FactSource* facts() { return deps_.executor.facts; }
  Transport& transport() { return deps_.transport; }
  TransportKind default_transport() const { return deps_.default_transport; }

 private:
  SwarmDeps deps_;
  ManagerHooks hooks_;
  Scope background_;

  NodeIdentity identity_;
  CaServer ca_;
  MembershipDriver driver_;
  JoinServer join_server_;
  ImageAuthorizer image_authorizer_;
  PrefetchServer prefetch_server_;
};

}  // namespace panal
