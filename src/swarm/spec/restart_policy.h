// Evaluates a service's restart policy: whether and when a slot gets a new task after its task has ended on
// its own.
#pragma once
#include "model/cluster.h"

namespace panal {

// The restart bookkeeping for the slot's next task. See the fields of the same names in ClusterTask.
struct Restart {
  WallTime not_before;
  uint64_t attempt = 0;
  std::vector<int64_t> restarts;
  uint64_t failures = 0;
};

// The longest time between two starts of a task that keeps failing. A restart writes over 1 MB to an ext4
// disk, so this keeps a crash loop below 200 MB a day.
constexpr Duration kMaxBackoff = 15min;
constexpr Duration kStableRun = 5min;  // a task that runs this long ends the series of failures

// The minimum time from one start to the next after `failures` consecutive failures. It is zero for the
// first five, and for as many as the policy's `max_attempts` allows. Then it doubles up to five minutes,
// stays there for an hour, in which most outages end, and rises to kMaxBackoff.
Duration restart_backoff(const TaskRestartPolicy& policy, uint64_t failures);

// Returns nullopt if the policy does not restart the slot after `last`.
std::optional<Restart> next_restart(const TaskRestartPolicy& policy, const ClusterTask& last);

// Converts a user-supplied duration. It is capped, so that adding it to a timestamp cannot overflow.
inline Duration clamped_duration(int64_t nanoseconds) {
  constexpr int64_t kMaxNanoseconds = 3'000'000'000'000'000'000;  // 95 years
  return Duration(std::min(nanoseconds, kMaxNanoseconds));
}

}  // namespace panal
