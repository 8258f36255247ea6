// Renews this node's certificate before it expires, and obtains one for a new role. It retries until it
// succeeds, and can recover from a certificate that expired while the node was down.
#pragma once
#include "ca/cluster_access.h"
#include "ca/server.h"

namespace panal {

// Returns a random time between 50% and 80% of the certificate's validity, as SwarmKit does, so that nodes do
// not all renew at once.
WallTime renewal_time(WallTime issued, WallTime expires, uint64_t random);

class CertificateRenewer {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    Crypto& crypto;
    Transport& transport;
    NodeIdentity& identity;
    CaServer& ca;
    ClusterAccess& cluster;
    Scope& background;
    // Called when renew_now() has released the identity lock, so that a postponed role change can proceed.
    std::function<void()> on_identity_lock_released;
  };
  explicit CertificateRenewer(Deps deps) : deps_(std::move(deps)) {}

  // Schedules the renewal of a certificate that has just come into use.
  void schedule(const Crypto::Subject& subject);
  // Replaces the certificate and its key within seconds. Enabling autolock calls it, because the old key was
  // readable on disk.
  void schedule_soon();
  // Cancels the scheduled renewal. After stop(), no other one is scheduled.
  void cancel();
  void stop();

  // Renews the certificate for the current role, and schedules a retry on failure. The identity lock must be
  // free.
  Task<void> renew_now();
  // Obtains a certificate for `role` and gives the node that role. The caller holds the identity lock. If the
  // managers renew an expired certificate for another role, the node keeps that certificate and the call
  // fails with kConflict.
  Task<Result<>> renew(NodeRole role);

 private:
  struct Issued {
    NodeRole role = NodeRole::kWorker;
    NodeCredentials credentials;
  };

  void check_after(Duration delay);
  Duration retry_delay() const;
  bool can_issue_locally(NodeRole role) const;
  Task<Result<Issued>> issue_locally(KeyPair csr, NodeRole role);
  Task<Result<Issued>> request_renewal(KeyPair csr, NodeRole role);
  Task<Result<Issued>> renew_expired();

  Deps deps_;
  WallTime renew_at_;
  std::optional<TimerId> timer_;
  bool stopping_ = false;
};

}  // namespace panal
