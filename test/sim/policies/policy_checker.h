// Generates random policy labels for simulated services, and checks the invariants of the controllers in
// swarm/policy/.
#pragma once
#include "sim/policies/manager_count.h"
#include "sim/policies/quiescence.h"
#include "sim/policies/rebalance.h"
#include "sim/policies/secret_versions.h"

namespace panal::sim {

void add_random_policies(ServiceSpec& spec, Random& random);

// Checks that each scheduled minute of a job has at most one run, even across leader changes. Forced runs do
// not count.
class ScheduleChecker {
 public:
  explicit ScheduleChecker(SimWorld& world) : world_(world) {}
  void before(const Store& store, const Command& command);
  void after();

 private:
  SimWorld& world_;
  std::vector<Service> due_;                        // the scheduled jobs that the current write starts
  std::set<std::pair<std::string, int64_t>> runs_;  // service, minute
};

// Runs all policy checks. before() sees every command in the log, and after() is called only if the command
// was applied.
class PolicyChecker {
 public:
  explicit PolicyChecker(SimWorld& world)
      : schedules_(world), secrets_(world), managers_(world), moves_(world), quiescence_(world) {}
  void before(const Store& store, const Command& command);
  void after(const Store& store);
  const QuiescenceChecker& quiescence() const { return quiescence_; }

 private:
  ScheduleChecker schedules_;
  SecretVersionChecker secrets_;
  ManagerCountChecker managers_;
  RebalanceChecker moves_;
  QuiescenceChecker quiescence_;
};

// Describes a policy that is not yet satisfied, or returns an empty string. Call it once the cluster is idle.
std::string explain_unmet_policies(const SimWorld& world, const Store& store);

}  // namespace panal::sim
