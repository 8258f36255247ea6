// Promotes and demotes this node until it has the role that the leader has assigned. The node's tasks keep
// running. Each step can be repeated, so a change that a failure or a crash has interrupted is completed by
// the next attempt.
#pragma once
#include "ca/renewer.h"
#include "node/manager_client.h"
#include "node/peer_listener.h"

namespace panal {

class RoleManager {
 public:
  struct Deps {
    Loop& loop;
    DurableFiles& files;
    Vault& vault;
    NodeIdentity& identity;
    CertificateRenewer& renewer;
    ManagerHost& host;
    ManagerClient& client;
    PeerListener& listener;
    Scope& background;
    std::string raft_dir;
  };
  explicit RoleManager(Deps deps) : deps_(std::move(deps)) {}

  void set_desired_role(NodeRole role);
  // Starts a role change if one is needed and the identity lock is free.
  void reconcile();
  // Makes a change in progress fail and waits a limited time for that. The change would otherwise retry
  // forever if no leader accepts it, for example after the node was removed.
  Task<void> abort();
  void reset() { desired_role_.reset(); }
  void stop() { stopping_ = true; }

 private:
  bool has_role(NodeRole role) const;
  Task<void> change_role(NodeRole role);
  Task<Result<>> become_manager();
  Task<Result<>> become_worker();
  Task<Result<>> ensure_certificate(NodeRole role);

  Deps deps_;
  std::optional<NodeRole> desired_role_;  // Unset until the leader has sent one.
  bool stopping_ = false;
};

}  // namespace panal
