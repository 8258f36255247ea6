// The stand-in for the leader, with containers that take time to show whether they work, and with faults.
#pragma once
#include "sim/lifetimes/leader.h"
#include "sim/upgrades/faults.h"

namespace panal::upgrade_sim {

using lifetime_sim::Ending;
using lifetime_sim::Outcome;

class PatientLeader final : public lifetime_sim::Leader {
 public:
  PatientLeader(World& world, Programs& programs, Faults& faults)
      : Leader(world), programs_(programs), faults_(faults) {}

  // A service that fails gets the release again that it has worked with.
  void roll_back(Outcome& outcome) override;
  // It omits jobs, and has the services first that have crashed.
  std::vector<std::string> list_down(const HomeRelease& release) const override;

 private:
  Result<> carry_out(const project::Order& order) override;
  void await_verdicts(const project::Order& order);

  Programs& programs_;
  Faults& faults_;
  std::string last_deployment_;  // that is no rollback
};

inline bool has_data(const HomeService& service) {
  return service.has_writable_mount || !service.uses.empty();
}

}  // namespace panal::upgrade_sim
