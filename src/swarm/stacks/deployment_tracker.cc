#include "swarm/stacks/deployment_tracker.h"

namespace panal::stacks {

void DeploymentTracker::drop_expired(MonoTime now) {
  std::erase_if(open_, [now](const auto& entry) { return now - entry.second.last_request > kTimeout; });
}

void DeploymentTracker::on_stack_listed(const std::string& user, const std::string& stack, MonoTime now) {
  drop_expired(now);
  if (open_.size() >= kMaxDeployments) return;
  Deployment& deployment = open_[{user, stack}];
  // One deployment lists several times, but only before it writes a service.
  if (deployment.id.empty() || !deployment.services.empty()) deployment = {.id = entropy_.swarm_id()};
  deployment.last_request = now;
}

std::string DeploymentTracker::on_write(const std::string& user, const std::string& stack,
                                        const std::string& service, MonoTime now) {
  drop_expired(now);
  const auto found = open_.find({user, stack});
  if (found == open_.end()) return "";
  Deployment& deployment = found->second;
  if (service.empty() ? !deployment.services.empty() : !deployment.services.insert(service).second) {
    open_.erase(found);
    return "";
  }
  deployment.last_request = now;
  return deployment.id;
}

}  // namespace panal::stacks
