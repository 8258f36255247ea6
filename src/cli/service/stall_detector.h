// Whether there is any use in waiting on for a service's tasks: for those who wait for a verdict (--wait),
// not for a swarm that gets another node some day.
#pragma once
#include <optional>
#include <set>
#include <string>

#include "base/json.h"
#include "base/time.h"

namespace panal::cli {

class StallDetector {
 public:
  /// After each look at a service and its tasks of today's spec. Why they will not run; empty: they may.
  /// `complete`: they do.
  std::string observe(const Json& service, const Json& tasks, bool is_complete);

 private:
  std::optional<std::set<std::string>> initial_failures_;  // tasks that had failed when the wait began
  std::optional<WallTime> stalled_since_;                  // nothing comes that could change anything
};

}  // namespace panal::cli
