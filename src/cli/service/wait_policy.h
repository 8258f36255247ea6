// What a wait for a service expects, and what one poll of the service returns.
#pragma once
#include <optional>

#include "client/swarm_types.h"
#include "model/workload_verdict.h"

namespace panal::cli {

enum class WaitRules {
  kDocker,  // As in the Docker CLI, the wait lasts for as long as the swarm keeps trying.
  kStrict,  // --wait gives up on tasks that make no progress.
  // Like kStrict, but PlacementWait limits the wait for a node, and a rollback ends it without verification.
  kCompose,
};

// A job must complete whatever the goal is, unless it is waiting for its schedule.
enum class WaitGoal {
  kRunning,  // A task with a health check runs only once it is healthy.
  kStable,   // The tasks have also outlasted the monitor period.
  kServing,  // The daemon also suspects no closed port.
  kExited,
};

struct WaitPolicy {
  WaitRules rules = WaitRules::kDocker;
  WaitGoal goal = WaitGoal::kStable;
  bool expects_rollback = false;  // The user requested a rollback, so its completion is a success.
};

struct ServiceSnapshot {
  client::ServiceInfo service = {};
  std::vector<client::TaskInfo> tasks = {};     // with the current spec
  size_t active_nodes = 0;                      // only for a global job
  std::optional<WorkloadVerdict> verdict = {};  // unset if the daemon has none
  std::string volume_progress = {};             // changes while one of the service's volumes is copied
  // A time that the leader's clock has reached. If it is set, the time for which the tasks ran before the
  // wait counts toward the monitor period.
  std::optional<WallTime> leader_time = {};
  bool is_held = false;  // The caller waits for something else, too.
};

}  // namespace panal::cli
