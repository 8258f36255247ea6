// Keeps a manager's files encrypted with the swarm's current unlock key, which only running managers know.
// After a restart, a user must supply the key; until then, containers keep running but the node does not
// connect to the swarm.
#pragma once
#include "ca/renewer.h"
#include "node/manager_host.h"

namespace panal {

class Autolock {
 public:
  struct Deps {
    Loop& loop;
    Vault& vault;
    NodeIdentity& identity;
    CertificateRenewer& renewer;
    const ManagerHost& host;
    Scope& background;
  };
  explicit Autolock(Deps deps) : deps_(deps) {}

  // Applies the unlock key in the local manager's store, and retries in the background on failure.
  void reconcile();
  void stop() { stopping_ = true; }

  // Opens the vault with a key that a user has entered.
  Result<> unlock(const std::string& input);
  // Undoes unlock(), so that the user can try again.
  void lock();

 private:
  Result<> apply(const ClusterSettings& settings);
  Task<void> retry();

  Deps deps_;
  bool retrying_ = false;
  bool stopping_ = false;
};

}  // namespace panal
