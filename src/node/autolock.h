// Keeps a manager's files encrypted with the swarm's current unlock key, which only running managers know.
// After a restart, a user must supply the key.
#pragma once
#include "node/certificate_renewer.h"

namespace panal {

class Autolock {
 public:
  struct Deps : MemberContext {
    CertificateRenewer& renewer;
    const ManagerHost& host;
  };
  explicit Autolock(Deps deps) : deps_(deps), retry_timer_(deps_.loop, deps_.stop) {}

  // Applies the unlock key in the local manager's store, and retries on failure.
  void reconcile();

 private:
  Result<> apply(const ClusterSettings& settings);
  void schedule_retry();

  Deps deps_;
  Timer retry_timer_;
};

}  // namespace panal
