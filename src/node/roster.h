// Who belongs to the swarm now, by what this node knows. A manager goes by its tables. A worker, and a
// manager whose tables are still empty, goes by what the leader told it last; who was told nothing yet
// believes certificates.
#pragma once
#include <functional>
#include <set>

#include "manager/manager.h"
#include "swarm/assignments.h"

namespace panal {

class SwarmRoster final : public Roster {
 public:
  /// `manager`: this node's, null while it is none.
  explicit SwarmRoster(std::function<ManagerPtr()> manager) : manager_(std::move(manager)) {}
  /// Whether anybody came, went or changed the role.
  bool update(const Assignments& assignments);
  void clear();
  std::string role_of(const Peer& peer, const std::string& method) const override;
  /// By a manager without a leader: nobody else's certificate can be renewed before there is one, and it may
  /// take this very node's vote.
  bool accepts_expired_certificates() const override;

 private:
  std::function<ManagerPtr()> manager_;
  std::set<std::string> nodes_, managers_;  // ids, as told
};

}  // namespace panal
