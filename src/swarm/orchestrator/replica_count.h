// Counts a service's running and desired tasks, as the API shows them to users.
#pragma once
#include "store/store.h"

namespace panal {

struct ReplicaCount {
  uint64_t running = 0;
  uint64_t desired = 0;
};

// The REPLICAS column of `service ls`, for a service that is not a job.
ReplicaCount count_replicas(const Store& store, const Service& service);

// Whether this is a global service's task on a node that is down. The orchestrator keeps such a task,
// because the node may return with its container still running, but it is not desired until then.
bool is_stranded(const Store& store, const ClusterTask& task);

}  // namespace panal
