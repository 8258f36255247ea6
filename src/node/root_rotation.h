// Rotates the root CA without downtime, in three phases:
//
// 1. Every node adds the new root to its trust bundle.
// 2. The new root signs, and every node renews its certificate.
// 3. Every node drops the old root.
//
// RootRotation runs on every node and follows the bundle that the leader sends. On the leader, it also starts
// the next phase once all nodes have reported the current one. As in SwarmKit, a node that is down blocks the
// rotation.
#pragma once
#include "base/backoff.h"
#include "ca/rotation_status.h"
#include "node/agent_host.h"
#include "node/certificate_renewer.h"

namespace panal {

// Returns the settings for the next phase, or nullopt if there is no rotation or a node is not ready for it.
std::optional<ClusterSettings> next_rotation_phase(const Store& store, Crypto& crypto);

class RootRotation {
 public:
  struct Deps : MemberContext {
    CertificateRenewer& renewer;
    const ManagerHost& host;
    AgentHost& agent;
  };
  explicit RootRotation(Deps deps);

  // Polls for as long as the bundle is outdated or has more than one root.
  void schedule();

 private:
  bool is_bundle_outdated() const;
  Task<void> reconcile();
  Result<> update_bundle();
  bool needs_new_certificate() const;
  Task<Result<>> advance();
  void update_backoff(bool succeeded);

  Deps deps_;
  std::string desired_bundle_;  // Empty until the leader has sent one.
  Timer timer_;
  Backoff backoff_{500ms, 30s};
  Duration retry_delay_{};  // Zero after a success.
};

}  // namespace panal
