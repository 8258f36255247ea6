#include "swarm/stacks/first_start.h"

#include <algorithm>

namespace panal::stacks {

static const HomeService* find_service_in(const RecordedHome* home, const std::string& service) {
  return home ? home->release.find(service) : nullptr;
}

bool gets_new_image(const StackHistory& history, const StackDeployment& deployment,
                    const std::string& service) {
  const HomeService* current = find_service_in(history.current_home(), service);
  const HomeService* earlier = find_service_in(history.home_of(deployment.base_revision), service);
  if (!current || deployment.current_plan().restored_revision) return false;
  return !earlier || earlier->image_id != current->image_id;
}

bool is_first_start(const StackHistory& history, const StackDeployment& deployment,
                    const std::string& service) {
  if (!gets_new_image(history, deployment, service)) return false;
  const auto verdict = deployment.home.verdicts.find(service);
  return verdict == deployment.home.verdicts.end() ? deployment.state != DeploymentState::kFailed
                                                   : verdict->second.is_first_start;
}

std::vector<std::string> list_first_starts(const StackHistory& history, const StackDeployment& deployment) {
  std::vector<std::string> services;
  if (const HomeRun* run = deployment.home.open_run())
    for (const std::string& service : run->services)
      if (is_first_start(history, deployment, service)) services.push_back(service);
  return services;
}

bool is_first_start_running(const HomeVerdict& verdict) {
  return verdict.is_first_start &&
         (verdict.state == HomeState::kStarting || verdict.state == HomeState::kMonitor);
}

bool awaits_first_start(const StackDeployment& deployment, WallTime now) {
  const auto is_starting = [](const auto& entry) { return is_first_start_running(entry.second); };
  const std::chrono::seconds timeout(deployment.plan.timeout_seconds);
  const bool is_in_time =
      timeout > 0s ? now - deployment.started < timeout : now - deployment.state_changed < kFirstStartLimit;
  return is_in_time && std::ranges::any_of(deployment.home.verdicts, is_starting);
}

FirstStart::FirstStart(const StackHistory& history, const StackDeployment& deployment,
                       const HomeResponse& response, const HomeContainer& container, WallTime now)
    : history_(history), deployment_(deployment), response_(response), container_(container), now_(now) {}

bool FirstStart::has_started_in_deployment(const HomeContainer& container) const {
  return container.is_up && Duration(container.uptime) < now_ - deployment_.started;
}

bool FirstStart::has_begun() const {
  const RecordedHome* base = history_.home_of(deployment_.base_revision);
  return has_started_in_deployment(container_) &&
         !(base && std::ranges::binary_search(base->containers, container_.facts.id));
}

bool FirstStart::is_used(const HomeContainer& other) const {
  const HomeService* service = find_service_in(history_.current_home(), container_.facts.service);
  return std::ranges::count(service->uses, other.facts.service) > 0;
}

Duration FirstStart::find_idle_time() const {
  int64_t idle_time = container_.idle_time.value_or(container_.uptime);
  for (const HomeContainer& other : response_.containers)
    if (other.idle_time && is_used(other)) idle_time = std::min(idle_time, *other.idle_time);
  return Duration(idle_time);
}

bool FirstStart::is_in_time() const {
  // A restart must not renew the limit.
  const Duration spent = container_.restarts == 0 ? Duration(container_.uptime) : now_ - deployment_.started;
  // The deployment fails by itself at its timeout, and then names that.
  return deployment_.plan.timeout_seconds > 0 || spent < kFirstStartLimit;
}

bool FirstStart::may_be_migrating(Duration age) const {
  const bool is_undecided = is_first_start(history_, deployment_, container_.facts.service);
  return is_undecided && has_begun() && is_in_time() && find_idle_time() - age < kWriteSilence;
}

// A program may compute for minutes before it listens, or wait for another one that does.
bool FirstStart::hangs() const {
  const auto works_for_it = [this](const HomeContainer& other) {
    return other.is_busy && (is_used(other) || has_started_in_deployment(other));
  };
  return has_begun() && container_.idle_time && find_idle_time() >= kWriteSilence &&
         std::ranges::none_of(response_.containers, works_for_it);
}

}  // namespace panal::stacks
