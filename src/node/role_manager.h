// Promotes and demotes this node until it has the role that the leader has assigned. The node's tasks keep
// running. Each step can be repeated, so a change that a failure or a crash has interrupted is completed by
// the next attempt.
#pragma once
#include "node/certificate_renewer.h"
#include "node/peer_listener.h"

namespace panal {

class RoleManager {
 public:
  struct Deps : MemberContext {
    CertificateRenewer& renewer;
    ManagerHost& host;
    ManagerClient& client;
    PeerListener& listener;
    AgentHost& agent;
  };
  explicit RoleManager(Deps deps);

  // Makes a change in progress fail and waits a limited time for that. The change would otherwise retry
  // forever if no leader accepts it, for example after the node was removed.
  Task<void> abort();

 private:
  void reconcile();
  bool has_role(NodeRole role) const;
  Task<void> change_role(NodeRole role);
  Task<Result<>> become_manager();
  Task<Result<>> become_worker();
  Task<Result<>> ensure_certificate(NodeRole role);

  Deps deps_;
  std::optional<NodeRole> desired_role_;  // Unset until the leader has sent one.
};

}  // namespace panal
