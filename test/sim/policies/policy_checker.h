// What services ask of the swarm by labels (swarm/policy/), and what must hold of it.
#pragma once
#include "sim/policies/manager_count.h"
#include "sim/policies/quiescence.h"
#include "sim/policies/rebalance.h"
#include "sim/policies/secret_versions.h"

namespace panal::sim {

void add_random_policies(ServiceSpec& spec, Random& random);

/// Each minute of a job's timetable has one run, whoever leads. Runs that a user forces come on top.
class ScheduleChecker {
 public:
  explicit ScheduleChecker(SimWorld& world) : world_(world) {}
  void before(const Store& store, const Command& command);
  void after();

 private:
  SimWorld& world_;
  std::vector<Service> due_;                        // jobs that this write runs by their timetable
  std::set<std::pair<std::string, int64_t>> runs_;  // service, minute
};

/// All that must hold of a write. It is told of what the log has; after() only if that counted.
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

/// What is asked for and not there; to be asked when the cluster has come to rest.
std::string explain_unmet_policies(const SimWorld& world, const Store& store);

}  // namespace panal::sim
