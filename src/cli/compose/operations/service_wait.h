// Waits for one service of a stack: for `depends_on` conditions and for `panal compose up --swarm --wait`.
#pragma once
#include <set>

#include "cli/compose/operations/stack_deploy.h"
#include "compose/stack/placement_wait.h"

namespace panal::compose {

class ServiceWait {
 public:
  ServiceWait(const Api& api, const std::string& stack, std::string service, const DeployOptions& options)
      : api_(api), name_(scoped_name(stack, service)), service_(std::move(service)), options_(options) {}

  /// Polls until the service meets a condition of `depends_on`, or until it cannot make further progress. A
  /// task with a health check counts as running only once it is healthy.
  Result<> until(const std::string& condition);
  /// Whether the wait failed because the swarm rolled an update back.
  bool is_rolled_back() const { return is_rolled_back_; }

 private:
  Result<bool> poll(const std::string& condition);
  Result<bool> has_converged(const Json& service, const Json& tasks, const std::string& condition);
  Result<bool> has_finished(const Json& service, const Json& tasks);
  Result<> check_failures(const Json& service, const Json& tasks) const;
  Result<> check_placement(const Json& tasks);

  const Api& api_;
  std::string name_;     // in the swarm
  std::string service_;  // in the file
  const DeployOptions& options_;
  PlacementWait placement_wait_;
  std::set<std::string> reported_reasons_;
  int final_polls_ = 0;  // consecutive polls in which the service could make no progress
  bool is_rolled_back_ = false;
};

}  // namespace panal::compose
