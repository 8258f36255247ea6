#include "swarm/orchestrator/replica_count.h"

#include "swarm/orchestrator/service_update.h"

namespace panal {

bool is_stranded(const Store& store, const ClusterTask& t) {
  if (t.slot != 0 || t.job || t.desired != TaskState::kRunning || terminal(t.status.state)) return false;
  const Node* node = store.node(t.node_id);
  return node && node->state == NodeState::kDown && !answers(*node);
}

ReplicaCount count_replicas(const Store& store, const Service& service) {
  ReplicaCount count;
  for (const auto& id : store.by.tasks_of(service.meta.id)) {
    const ClusterTask& t = *store.task(id);
    if (t.desired != TaskState::kRunning || terminal(t.status.state) || is_stranded(store, t)) continue;
    const Node* node = store.node(t.node_id);
    count.running += t.status.state == TaskState::kRunning && node && answers(*node);
    ++count.desired;
  }
  if (service.spec.mode == ServiceMode::kReplicated) count.desired = replicas_of(service);
  return count;
}

}  // namespace panal
