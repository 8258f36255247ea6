// The restart policy: whether and when a slot whose task has ended by itself gets another. Pure.
#pragma once
#include "model/cluster.h"

namespace panal {

struct Restart {
  WallTime not_before;
  uint64_t attempt = 0;
  std::vector<int64_t> restarts;
  uint64_t failures = 0;
};

/// The longest time between two starts of a task that keeps failing. A restart writes over 1 MB to an ext4
/// disk, so this keeps a crash loop below 200 MB a day.
constexpr Duration kMaxBackoff = 15min;

/// The minimum time from one start to the next after `failures` consecutive failures. It is zero for the
/// first five, and for as many as the policy's `max_attempts` allows. Then it doubles up to five minutes,
/// stays there for an hour, in which most outages end, and rises to kMaxBackoff.
Duration restart_backoff(const TaskRestartPolicy& policy, uint64_t failures);

/// Nothing when the policy is done with the slot.
std::optional<Restart> next_restart(const TaskRestartPolicy& policy, const ClusterTask& last);

/// A time span that users give: so long at most that no sum of it and a moment leaves the calendar.
inline Duration clamped_duration(int64_t nanoseconds) {
  constexpr int64_t kMaxNanoseconds = 3'000'000'000'000'000'000;  // 95 years
  return Duration(std::min(nanoseconds, kMaxNanoseconds));
}

}  // namespace panal
