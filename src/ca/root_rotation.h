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
#include "ca/renewer.h"
#include "ca/rotation_status.h"

namespace panal {

// Returns the settings for the next phase, or nullopt if there is no rotation or a node is not ready for it.
std::optional<ClusterSettings> next_rotation_phase(const Store& store, Crypto& crypto);

class RootRotation {
 public:
  struct Deps {
    Loop& loop;
    Crypto& crypto;
    NodeIdentity& identity;
    CertificateRenewer& renewer;
    ClusterAccess& cluster;
    Scope& background;
    std::function<void()> report_trust;  // Sends the leader a new description of this node.
  };
  explicit RootRotation(Deps deps) : deps_(std::move(deps)) {}

  void set_desired_bundle(const std::string& bundle);
  // Polls for as long as the bundle is outdated or has more than one root.
  void schedule();
  // Forgets the desired bundle. After stop(), polling does not start again.
  void reset();
  void stop();

 private:
  bool is_bundle_outdated() const;
  Task<void> reconcile();
  Result<> update_bundle();
  bool needs_new_certificate() const;
  Task<Result<>> advance();
  void update_backoff(bool succeeded);

  Deps deps_;
  std::string desired_bundle_;  // Empty until the leader has sent one.
  std::optional<TimerId> timer_;
  Duration backoff_{};
  bool stopping_ = false;
};

}  // namespace panal
