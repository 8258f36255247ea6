#include "swarm/scheduler/node_preferences.h"

#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/scheduler/shared_volumes.h"
#include "swarm/scheduler/task_counts.h"
#include "swarm/spec/local_volumes.h"

namespace panal {

bool keeps_failing(const ClusterTask& task) {
  const uint64_t max_attempts = task.spec.restart.max_attempts;
  const bool is_last_attempt = max_attempts > 0 && task.failures >= max_attempts;
  return task.failures >= kFailuresToAvoidNode || is_last_attempt;
}

// Returns the node on which the single replica runs, or to which it would return, or null.
static const Node* find_home_node(const Draft& draft, const Service& service) {
  if (const Node* node = find_active_node(draft, service)) return node;
  for (const Mount& mount : service.spec.task.container.mounts)
    if (const auto location = find_local_volume(draft.base, mount.source, service.spec.name))
      return location->node;
  return nullptr;
}

static bool has_room(const Draft& draft, const Node& node, const ResourceLimits& needed) {
  const Reservations& reserved = draft.inventory.reservations_on(node.meta.id);
  return reserved.nano_cpus + needed.nano_cpus <= node.description.nano_cpus &&
         reserved.memory_bytes + needed.memory_bytes <= node.description.memory_bytes;
}

static void add_group_preferences(const Draft& draft, const Service& service,
                                  std::vector<NodePreference>& preferences) {
  const std::vector<const Service*> group = find_volume_group(draft.base, service.spec);
  if (group.empty()) return;

  std::set<const Node*> homes;
  ResourceLimits needed = service.spec.task.reservations;
  for (const Service* member : group) {
    if (volume_affinity(draft.base, member->spec) == VolumeAffinity::kNone) continue;
    if (const Node* home = find_home_node(draft, *member); home && homes.insert(home).second)
      preferences.emplace_back([home](const Node& node) { return &node == home; });
    if (find_active_node(draft, *member)) continue;
    // A reservation that no node can satisfy must not overflow the sum.
    const ResourceLimits& reservations = member->spec.task.reservations;
    constexpr int64_t kMaxReservation = int64_t{1} << 50;
    needed.nano_cpus =
        std::min(needed.nano_cpus, kMaxReservation) + std::min(reservations.nano_cpus, kMaxReservation);
    needed.memory_bytes =
        std::min(needed.memory_bytes, kMaxReservation) + std::min(reservations.memory_bytes, kMaxReservation);
  }
  for (const Service* member : group)
    preferences.emplace_back(
        [member](const Node& node) { return satisfies_placement(member->spec.task, node); });
  preferences.emplace_back([&draft, needed](const Node& node) { return has_room(draft, node, needed); });
}

std::vector<NodePreference> node_preferences(const Draft& draft, const ClusterTask& task) {
  std::vector<NodePreference> preferences;
  if (keeps_failing(task))
    for (const std::string& id : task.failed_nodes)
      preferences.emplace_back([id](const Node& node) { return node.meta.id != id; });

  const Service* service = task.spec.container.mounts.empty() ? nullptr : draft.service(task.service_id);
  if (service && volume_affinity(draft.base, service->spec) != VolumeAffinity::kNone)
    add_group_preferences(draft, *service, preferences);

  if (draft.has_full_disk)
    preferences.emplace_back([&draft](const Node& node) { return !draft.has_full_disk(node.meta.id); });
  return preferences;
}

}  // namespace panal
