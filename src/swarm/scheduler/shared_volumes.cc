#include "swarm/scheduler/shared_volumes.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/spec/local_volumes.h"

namespace panal {

// Bounds the work for each task of a group. The nearest members come first.
static constexpr size_t kMaxGroupSize = 128;

// A name with a template is meant to differ between services.
static bool is_shareable(const Store& store, const Mount& mount) {
  return is_local_volume_mount(mount) && !mount.source.empty() && !mount.source.contains("{{") &&
         !store.volume_by_name(mount.source);
}

std::vector<const Service*> find_volume_sharers(const Store& store, const std::string& volume,
                                                const std::string& service_name) {
  const auto is_volume = [&](const Mount& mount) {
    return mount.source == volume && is_shareable(store, mount);
  };
  std::vector<const Service*> sharers;
  for (const std::string& id : store.indexes.services_by_volume(volume)) {
    const Service* service = store.service(id);
    const ServiceSpec& spec = service->spec;
    if (spec.name != service_name && cares_about_volumes(store, spec) &&
        std::ranges::any_of(spec.task.container.mounts, is_volume))
      sharers.push_back(service);
  }
  return sharers;
}

std::vector<const Service*> find_volume_group(const Store& store, const ServiceSpec& spec) {
  std::vector<const Service*> group;
  std::set<std::string> volumes;
  const auto add_sharers_of = [&](const ServiceSpec& member) {
    for (const Mount& mount : member.task.container.mounts) {
      if (!is_shareable(store, mount) || !volumes.insert(mount.source).second) continue;
      for (const Service* other : find_volume_sharers(store, mount.source, spec.name))
        if (group.size() < kMaxGroupSize && std::ranges::count(group, other) == 0) group.push_back(other);
    }
  };
  add_sharers_of(spec);
  for (size_t next = 0; next < group.size();) add_sharers_of(group[next++]->spec);  // The group grows.
  return group;
}

const Node* find_active_node(const Draft& draft, const Service& service) {
  for (const std::string& id : draft.tasks_of(service.meta.id))
    if (const ClusterTask* task = draft.task(id); task && is_placed(*task) && should_run(*task))
      if (const Node* node = draft.node(task->node_id); node && is_node_serving(*node)) return node;
  return nullptr;
}

}  // namespace panal
