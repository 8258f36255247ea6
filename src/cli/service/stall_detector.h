// Decides when a wait gives up on a service's tasks. The swarm keeps trying forever, because a suitable node
// may join later, but a script needs a result.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/time.h"
#include "cli/service/placement_wait.h"
#include "cli/service/wait_policy.h"

namespace panal::cli {

struct Stall {
  std::string reason = {};  // empty while the tasks may still run
  bool lacks_node = false;
};

class StallDetector {
 public:
  explicit StallDetector(WaitRules rules) : rules_(rules) {}

  // Takes one poll. `is_complete` means that all tasks run.
  Stall observe(const ServiceSnapshot& snapshot, bool is_complete, MonoTime now);

 private:
  bool is_early_exit(const client::ServiceInfo& service, const client::TaskInfo& task) const;
  bool keeps_failing(const ServiceSnapshot& snapshot);
  bool has_waited_too_long(const ServiceSnapshot& snapshot, bool is_complete, MonoTime now);

  WaitRules rules_;
  std::optional<std::set<std::string>> initial_failures_;  // tasks that had failed before the wait began
  std::set<std::string> new_failures_;                     // includes those that have left the history
  std::map<std::string, WallTime> start_times_;            // of the tasks that a poll has seen running
  bool is_exiting_early_ = false;          // The latest of the new failures had the exit code 0.
  std::optional<MonoTime> stalled_since_;  // when the service last stopped making progress
  PlacementWait placement_wait_;
  std::string waiting_for_;  // identifies the wait that the daemon reports, and its progress
  MonoTime waiting_since_;
};

// Returns a task for which the scheduler finds no node. A blocked update counts like the pending task that it
// has not created.
std::optional<client::TaskInfo> find_unschedulable_task(const ServiceSnapshot& snapshot);

}  // namespace panal::cli
