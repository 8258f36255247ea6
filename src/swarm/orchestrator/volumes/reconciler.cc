#include "swarm/orchestrator/volumes/reconciler.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/orchestrator/volumes/group.h"
#include "swarm/volumes/options.h"

namespace panal {

// A removed volume keeps its record for this long after a failed operation, so that the user gets the error.
static constexpr Duration kResultRetention = 10s;

// ---- Subjects

void add_mounted_volumes(const Store& store, const TaskSpec& spec, std::set<std::string>& subjects) {
  if (store.volumes.empty()) return;
  for (const std::string& name : cluster_volume_names(store, spec))
    if (const ClusterVolume* volume = store.volume_by_name(name)) subjects.insert(volume->meta.id);
}

void add_volume_subjects(const Store& store, std::set<std::string>& subjects) {
  if (store.volumes.empty()) return;
  std::set<std::string> unvisited;
  for (const std::string& id : subjects) {
    if (store.volume(id)) unvisited.insert(id);
    if (const Service* service = store.service(id)) add_mounted_volumes(store, service->spec.task, unvisited);
  }
  while (!unvisited.empty()) {
    const SharedVolumes shared = find_shared_volumes(store, *store.volume(*unvisited.begin()));
    subjects.insert(shared.service_ids.begin(), shared.service_ids.end());
    for (const std::string& id : shared.volume_ids) {
      unvisited.erase(id);
      subjects.insert(id);
      // An outdated task may mount the volume although its service no longer does.
      const ClusterVolume& volume = *store.volume(id);
      for (const auto& task_id : store.indexes.tasks_by_node(volume.primary))
        if (const ClusterTask& task = *store.task(task_id);
            is_placed(task) && mounts_volume(store, task.spec, volume.name))
          subjects.insert(subject_of(task));
    }
  }
}

// ---- Records

// Creates the cluster volumes that the service mounts but the store lacks. A service normally creates its
// volumes when it is written. They are missing after an automatic rollback to a removed volume, or if a user
// removed one at the same time. `created` has the names that this pass has already created.
static void create_missing_volumes(Draft& draft, const Service& service, std::set<std::string>& created) {
  for (const Mount& mount : service.spec.task.container.mounts) {
    if (!is_cluster_mount(draft.base, mount) || draft.base.volume_by_name(mount.source)) continue;
    auto volume = make_volume(mount.source, mount.volume_labels, mount.driver_options);
    if (!volume || !created.insert(mount.source).second) continue;
    volume->meta.id = draft.new_id();
    draft.put(std::move(*volume));
  }
}

// Collects the pre- and post-snapshot commands from the labels of the services that mount the volume.
static std::vector<SnapshotHooks> find_hooks(const Store& store, const ClusterVolume& volume) {
  std::vector<SnapshotHooks> hooks;
  for (const Service* service : services_mounting(store, volume.name)) {
    const auto label = [&](const char* key) {
      const auto it = service->spec.labels.find(key);
      return it == service->spec.labels.end() ? std::string() : it->second;
    };
    SnapshotHooks found{service->meta.id, label(kPreSnapshotLabel), label(kPostSnapshotLabel)};
    if (!found.pre.empty() || !found.post.empty()) hooks.push_back(std::move(found));
  }
  return hooks;
}

// Records the nodes' diverged data, and forgets the nodes that no longer hold anything.
static void update_members(const VolumeGroup& group, ClusterVolume& volume) {
  const auto is_gone = [&](const std::string& id) { return !group.draft.node(id); };
  // Diverged data is forgotten if its node was removed or no longer reports it. Without a report, it stays.
  std::erase_if(volume.diverged, [&](const DivergedVolume& diverged) {
    const VolumeReport* report = group.observations.report(volume, diverged.node_id);
    return is_gone(diverged.node_id) || (report && std::ranges::count(report->diverged, diverged.name) == 0);
  });
  for (const std::string& id : member_nodes(volume))
    if (const VolumeReport* report = group.observations.report(volume, id); report && !is_gone(id))
      for (const std::string& name : report->diverged)
        if (const DivergedVolume diverged{id, name}; std::ranges::count(volume.diverged, diverged) == 0)
          volume.diverged.push_back(diverged);

  std::erase_if(volume.replicas, is_gone);
  // A retired node stays listed until it has deleted its copy. Unless the volume was removed, it also stays
  // while it keeps diverged data, which are writes that a failover left behind.
  std::erase_if(volume.retired, [&](const std::string& id) {
    const VolumeReport* report = group.observations.report(volume, id);
    return is_gone(id) || (report && group.observations.is_connected(id) && !report->has_copy &&
                           (volume.is_removed || report->diverged.empty()));
  });
}

// Deletes the record of a removed volume once it is no longer needed. Such a volume is alone in its group.
static void reconcile_removal(VolumeGroup& group) {
  ClusterVolume& volume = group.volumes.front();
  update_members(group, volume);
  if (volume.removal) {
    reconcile_delayed_removal(group, volume);
    return group.write_changes();
  }
  const bool is_result_needed =
      !volume.last_result.error.empty() &&
      !group.draft.has_elapsed(group.subject(), volume.last_result.time, kResultRetention);
  // The record stays until every retired node has deleted its copy, because it is their order to do so.
  if (volume.retired.empty() && !is_result_needed)
    group.draft.erase_volume(volume.meta.id);
  else
    group.write_changes();
}

// ---- Groups

static void reconcile_group(VolumeGroup& group) {
  for (ClusterVolume& volume : group.volumes) {
    volume.wait_reason.clear();
    volume.hooks = find_hooks(group.draft.base, volume);
    update_members(group, volume);
    if (!volume.has_data) reconcile_creation(group, volume);
  }
  complete_move(group);

  // These volumes have a working primary, after a failover if necessary. A move needs that for the whole
  // group.
  const std::vector<ClusterVolume*> working = reconcile_failover(group);
  if (working.size() == group.volumes.size()) reconcile_move(group);
  // The steps above turn a former primary or the target of a cancelled move into a replica, even if that node
  // was removed from the swarm.
  for (ClusterVolume* volume : working)
    std::erase_if(volume->replicas, [&](const std::string& id) { return !group.draft.node(id); });
  reconcile_replicas(group, working);
  group.write_changes();
}

void reconcile_volumes(Draft& draft, const VolumeObservations& observations) {
  std::set<std::string> visited, created;
  for (const std::string& id : draft.subjects()) {
    if (const Service* service = draft.service(id)) create_missing_volumes(draft, *service, created);
    const ClusterVolume* volume = draft.base.volume(id);
    // Each group is reconciled once. If the draft is full, the volume is deferred to the next pass.
    if (!volume || visited.contains(id) || !draft.can_change(id)) continue;
    const SharedVolumes shared = find_shared_volumes(draft.base, *volume);
    visited.insert(shared.volume_ids.begin(), shared.volume_ids.end());
    VolumeGroup group(draft, observations, shared);
    if (volume->is_removed || volume->removal)
      reconcile_removal(group);
    else
      reconcile_group(group);
  }
}

}  // namespace panal
