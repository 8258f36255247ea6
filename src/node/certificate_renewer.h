// Renews this node's certificate before it expires, and obtains one for a new role. It retries until it
// succeeds, and can recover from a certificate that expired while the node was down.
#pragma once
#include "ca/server.h"
#include "io/timer.h"
#include "node/manager_client.h"
#include "node/transport/reconciler.h"

namespace panal {

// Returns a random time between 50% and 80% of the certificate's validity, as SwarmKit does, so that nodes do
// not all renew at once.
WallTime renewal_time(WallTime issued, WallTime expires, uint64_t random);

class CertificateRenewer {
 public:
  struct Deps : MemberContext {
    CaServer& ca;
    const ManagerHost& host;
    const ManagerClient& client;
    const TransportReconciler& swarm_transport;
  };
  explicit CertificateRenewer(Deps deps) : deps_(deps), timer_(deps_.loop, deps_.stop) {}

  // Schedules the renewal of a certificate that has just come into use.
  void schedule(const Crypto::Subject& subject);
  // Replaces the certificate and its key within seconds. Enabling autolock calls it, because the old key was
  // readable on disk.
  void schedule_soon();

  // Renews the certificate for the current role, and schedules a retry on failure. It does nothing during
  // another operation on the membership.
  Task<void> renew_now();
  // Obtains a certificate for `role` and gives the node that role, as a step of a renewal or a role change.
  // If the managers renew an expired certificate for another role, the node keeps that certificate and the
  // call fails with kConflict.
  Task<Result<>> renew(NodeRole role);

  Signal<> renewal_ended;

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
  std::vector<std::string> recovery_addresses() const;
  Task<Result<Issued>> renew_expired();

  Deps deps_;
  WallTime renew_at_;
  Timer timer_;
};

}  // namespace panal
