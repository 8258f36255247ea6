// Converts a task's spec to a container configuration. The agent creates containers from it, and the API uses
// the same code to reject a spec that no node could run. It does no I/O.
#pragma once
#include "base/result.h"
#include "model/cluster.h"

namespace panal {

// Set on every task's container.
inline constexpr const char* kServiceLabel = "com.docker.swarm.service.id";
inline constexpr const char* kTaskLabel = "com.docker.swarm.task.id";

// Returns an empty string for a container that does not belong to a task.
std::string task_id_of(const Container& container);

struct TaskContainer {
  std::string name;
  ContainerConfig config;
  HostConfig host;  // Without ports, secrets, configs and user-defined networks.
};
TaskContainer make_task_container(const ClusterTask& task, const std::string& node_id,
                                  const NodeDescription& node);

// Fails if every node would reject the service's tasks, with the error that the node would report.
Result<> check_runnable(const ServiceSpec& spec);

}  // namespace panal
