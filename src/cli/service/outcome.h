// Decides whether a service has reached a state that only an update can change.
#pragma once
#include <optional>

#include "base/result.h"
#include "client/swarm_types.h"

namespace panal::cli {

// `tasks` are the service's tasks with its current spec. Returns nullopt while the service can make
// progress, and also when all of its tasks run. Returns success if a scheduled job is waiting for its time,
// or if the remaining tasks have exited with code 0 and will not be restarted. Returns an error if tasks
// have failed and will not be restarted.
std::optional<Result<>> final_outcome(const client::ServiceInfo& service,
                                      const std::vector<client::TaskInfo>& tasks);

// Returns null if no task has failed.
const client::TaskInfo* latest_failed_task(const std::vector<client::TaskInfo>& tasks);

// Returns the volume warnings of the running tasks as one message, or an empty string.
std::string describe_volume_warnings(const client::ServiceInfo& service,
                                     const std::vector<client::TaskInfo>& tasks);

// Returns why the service's update cannot replace a running task, or an empty string. Such an update has no
// pending task that could report the reason.
std::string update_obstacle(const client::ServiceInfo& service);

}  // namespace panal::cli
