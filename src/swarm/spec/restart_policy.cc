#include "swarm/spec/restart_policy.h"

#include <algorithm>

#include "model/cluster_state.h"

namespace panal {

// Beyond this many restarts within a window, the oldest are dropped, and the service keeps restarting.
static constexpr size_t kMaxRecordedRestarts = 1000;

static constexpr uint64_t kFailuresWithoutBackoff = 5;
static constexpr Duration kMinBackoff = 100ms;  // for a restart delay of zero
static constexpr Duration kPlateau = 5min;
static constexpr uint64_t kFailuresOnPlateau = 1h / kPlateau;

// Backing off within `max_attempts` would spread the attempts beyond the policy's window, so that a service
// that is meant to give up never would.
Duration restart_backoff(const TaskRestartPolicy& policy, uint64_t failures) {
  const uint64_t exempt_failures = std::max(kFailuresWithoutBackoff, policy.max_attempts);
  if (failures <= exempt_failures) return 0s;
  Duration backoff = std::clamp(clamped_duration(policy.delay), kMinBackoff, kPlateau);
  uint64_t remaining = failures - exempt_failures;
  // Each further failure doubles the backoff. `remaining` is then the number of failures spent on the
  // plateau.
  for (; remaining > 0 && backoff < kPlateau; --remaining) backoff *= 2;
  return remaining < kFailuresOnPlateau ? std::min(backoff, kPlateau) : kMaxBackoff;
}

// Returns the number of consecutive failures, including that of `last`.
static uint64_t count_failures(const ClusterTask& last) {
  if (last.status.state == TaskState::kComplete) return 0;
  return ran_longer_than(last, kStableRun.count()) ? 1 : last.failures + 1;
}

std::optional<Restart> next_restart(const TaskRestartPolicy& policy, const ClusterTask& last) {
  const bool failed = last.status.state != TaskState::kComplete;
  if (policy.condition == RestartCondition::kNone) return std::nullopt;
  // A job's task that has completed is done, even if the condition is "any".
  if (!failed && (policy.condition == RestartCondition::kOnFailure || last.belongs_to_job))
    return std::nullopt;
  Restart next;
  next.failures = count_failures(last);
  // The restart delay counts from the exit and the backoff from the start. The later of the two applies.
  const bool has_started = last.started_at != WallTime{};
  const WallTime started = has_started ? std::min(last.started_at, last.status.time) : last.status.time;
  next.not_before = std::max(last.status.time + clamped_duration(policy.delay),
                             started + restart_backoff(policy, next.failures));
  // Without a window, all attempts count. A `max_attempts` of 0 means no limit.
  if (policy.window <= 0) {
    if (policy.max_attempts > 0 && last.attempt >= policy.max_attempts) return std::nullopt;
    next.attempt = last.attempt + 1;
    return next;
  }
  // Count only the restarts within the window that ends with this failure.
  const int64_t ended = last.status.time.time_since_epoch().count();
  for (const int64_t restart : last.restarts)
    if (restart <= ended && restart > ended - policy.window) next.restarts.push_back(restart);
  if (policy.max_attempts > 0 && next.restarts.size() >= policy.max_attempts) return std::nullopt;
  if (next.restarts.size() >= kMaxRecordedRestarts) next.restarts.erase(next.restarts.begin());
  next.restarts.push_back(ended);
  next.attempt = next.restarts.size();
  return next;
}

}  // namespace panal
