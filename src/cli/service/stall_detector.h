// Decides when --wait gives up on a service's tasks. The swarm keeps trying forever, because a suitable node
// may join later, but a script needs a result.
#pragma once
#include <optional>
#include <set>
#include <string>

#include "base/time.h"
#include "client/swarm_types.h"

namespace panal::cli {

class StallDetector {
 public:
  // Takes one poll of a service and of its tasks with the current spec. Returns the reason why they will not
  // run, or an empty string if they still may. `is_complete` means that they all run.
  std::string observe(const client::ServiceInfo& service, const std::vector<client::TaskInfo>& tasks,
                      bool is_complete, WallTime now);

 private:
  std::optional<std::set<std::string>> initial_failures_;  // tasks that had failed before the wait began
  std::optional<WallTime> stalled_since_;                  // when the service last stopped making progress
};

}  // namespace panal::cli
