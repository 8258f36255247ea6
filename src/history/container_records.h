// Decides what the history records of a container. It does no I/O.
#pragma once
#include <set>

#include "history/logs/log_files.h"
#include "model/cluster.h"
#include "model/container.h"

namespace panal::history {

// `container_labels` name its stack. An image can set them too, so the name must agree.
Workload workload_of_service(const std::string& id, const std::string& name, const Labels& container_labels);
Workload workload_of(const Container& container);

// False for the containers of `run --rm`, `compose run`, builds and the daemon itself.
bool has_history(const Container& container);
// Returns nullopt if it has no log that a user can read.
std::optional<LogOrigin> log_origin_of(const Container& container);
// Only tasks and Compose containers are replaced. Any other one is removed because it is no longer wanted.
bool retains_log(const Container& container);

class ContainerEventMapper {
 public:
  // `action` is that of ContainerEvents::emitted.
  std::optional<TimelineEvent> map(const Container& container, const std::string& action);

 private:
  std::set<std::string> unhealthy_ids_;
};

}  // namespace panal::history
