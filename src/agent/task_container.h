// The container that a task's spec asks for. The worker makes it; the API asks the same code beforehand what
// no worker could make. Pure.
#pragma once
#include "base/result.h"
#include "model/cluster.h"

namespace panal {

inline constexpr const char* kServiceLabel = "com.docker.swarm.service.id";  // of each task's container
inline constexpr const char* kTaskLabel = "com.docker.swarm.task.id";

struct TaskContainer {
  std::string name;
  ContainerConfig config;
  HostConfig host;  // of networks only the predefined one; without ports, secrets and configs
};
TaskContainer make_task_container(const ClusterTask& task, const std::string& node_id,
                                  const NodeDescription& node);

/// A task of this service to try its spec with.
ClusterTask make_sample_task(const ServiceSpec& spec);

/// Whatever a worker would refuse in each task of the service, wherever it ran, in the same words.
Result<> check_runnable(const ServiceSpec& spec);

}  // namespace panal
