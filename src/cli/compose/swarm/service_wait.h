// Waits for one service of a stack: for `depends_on` conditions and for `panal compose up --swarm --wait`.
#pragma once
#include <set>

#include "cli/compose/swarm/options.h"
#include "cli/compose/swarm/placement_wait.h"
#include "client/swarm.h"
#include "compose/dependencies.h"
#include "compose/stack/stack.h"

namespace panal::compose {

inline constexpr ErrorReason kUpdateRolledBack{"the update was rolled back"};

class ServiceWait {
 public:
  ServiceWait(const client::Client& client, const std::string& stack, std::string key,
              const DeployOptions& options)
      : client_(client), name_(scoped_name(stack, key)), key_(std::move(key)), options_(options) {}

  // Polls until the service meets the condition, and fails if it cannot, or if the wait times out or is
  // cancelled. A job must complete whatever the condition is, unless it is waiting for its schedule. A task
  // with a health check counts as running only once it is healthy.
  Result<> until(Condition condition);

 private:
  using Tasks = std::vector<client::TaskInfo>;

  Result<bool> poll(Condition condition);
  Result<bool> has_converged(const client::ServiceInfo& service, const Tasks& tasks, Condition condition);
  Result<bool> has_finished(const client::ServiceInfo& service, const Tasks& tasks);
  Result<> check_update(const client::ServiceInfo& service) const;
  Result<> check_failures(const client::ServiceInfo& service, const Tasks& tasks) const;
  Result<> check_placement(const Tasks& tasks);
  std::unexpected<Error> job_failure(const Tasks& tasks) const;

  const client::Client& client_;
  std::string name_;  // in the swarm
  std::string key_;   // in the file
  const DeployOptions& options_;
  PlacementWait placement_wait_;
  std::set<std::string> reported_reasons_;
  int final_polls_ = 0;  // consecutive polls in which the service could make no progress
};

}  // namespace panal::compose
