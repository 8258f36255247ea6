// Authorizes RPC peers by their current role in the swarm, which can differ from the role in their
// certificate. A manager uses its store. A worker, or a manager with an empty store, uses the last
// assignments; before the first assignments, it trusts the certificate.
#pragma once
#include <set>

#include "manager/manager.h"
#include "swarm/assignments.h"

namespace panal {

class SwarmRoster final : public Roster {
 public:
  explicit SwarmRoster(std::shared_ptr<const ManagerPtr> manager) : manager_(std::move(manager)) {}
  // Returns true if a node was added or removed, or changed its role.
  bool update(const Assignments& assignments);
  // Returns "manager", "worker", or an empty string for a peer that is not in the swarm.
  std::string role_of(const Peer& peer, const std::string& method) const override;
  // A manager without a leader accepts expired certificates. Renewal needs a leader, and the election may
  // need the peer's vote.
  bool accepts_expired_certificates() const override;

 private:
  const std::shared_ptr<const ManagerPtr> manager_;
  std::set<std::string> nodes_, managers_;  // Node IDs from the last assignments.
};

}  // namespace panal
