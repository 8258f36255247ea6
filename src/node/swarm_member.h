// Everything that exists only while the node is in a swarm. It is built on entering, and cannot be restarted:
// an unlock or a recovery replaces it, as a restart of the daemon does. Its components subscribe to the
// signals of those above them.
//
// Code that suspends outside MembershipDriver's operations must share the ownership.
#pragma once
#include "node/autolock.h"
#include "node/bootstrap.h"
#include "node/roaming.h"
#include "node/role_manager.h"
#include "node/root_rotation.h"
#include "node/swarm_deps.h"

namespace panal {

class SwarmMember : public std::enable_shared_from_this<SwarmMember> {
 public:
  SwarmMember(const SwarmDeps& deps, NodeIdentity& identity, CaServer& ca, ManagerHooks& hooks,
              Scope& node_background);

  // Starts the manager, if the node has that role, and listens. The saved credentials must be in use.
  Result<> resume();
  // Recovers from a lost quorum. It does not start the agent, even after a failure.
  Task<Result<>> force_new_cluster();
  // Starts the agent with the saved tables, and everything that runs beside it.
  void start(VolumeSwarm volume_swarm);

  // Stops the background work. The manager runs on, so that a leader can commit its agent's final message.
  void shutdown();
  // Stops everything, but leaves the containers, the networks and the tunnel in place.
  Task<void> stop();
  // These also erase the node's identity. abandon() undoes a failed attempt to enter.
  Task<Result<>> abandon();
  Task<Result<>> leave();

  const ManagerHost& host() const { return host_; }
  const ManagerClient& client() const { return client_; }
  const AgentHost& agent() const { return agent_; }
  Roaming& roaming() { return roaming_; }
  RoleManager& roles() { return roles_; }
  SwarmBootstrap& bootstrap() { return bootstrap_; }

 private:
  void on_certificate_changed();
  Task<void> stop_agent_and_manager();
  Task<void> remove_task_containers();
  Task<void> detach();

  const SwarmDeps& deps_;
  Scope background_;
  CancelToken stop_;
  const MemberContext context_;

  PeerDirectory directory_;
  ManagerHost host_;
  ManagerClient client_;
  AgentHost agent_;
  PeerListener listener_;
  Roaming roaming_;
  CertificateRenewer renewer_;
  RootRotation root_rotation_;
  RoleManager roles_;
  Autolock autolock_;
  SwarmBootstrap bootstrap_;
  std::vector<Subscription> subscriptions_;  // To the signals that outlive this object.
};

}  // namespace panal
