#include "swarm/control/volumes.h"

#include <algorithm>

#include "base/text.h"
#include "model/cluster_state.h"
#include "swarm/control/lookup.h"
#include "swarm/control/service_volumes.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/volumes/failover_candidates.h"
#include "swarm/volumes/mounts.h"
#include "swarm/volumes/options.h"
#include "swarm/volumes/transitions.h"

namespace panal::control {

Result<const ClusterVolume*> find_volume(const Store& store, const std::string& name) {
  if (const ClusterVolume* volume = store.volume_by_name(name); volume && !volume->removal) return volume;
  return fail(Code::kNotFound, "no such cluster volume: " + name);
}

// Returns a command that writes the volume unless it has changed since it was read. A new volume has the
// version 0, which requires that it does not exist yet.
static Command write_volume(const Context& context, ClusterVolume volume) {
  Command command;
  command.time = context.now;
  const uint64_t version = volume.meta.version;
  command.put(Kind::kVolume, std::move(volume), version);
  return command;
}

// Finds a node by name or ID. Fails unless it is ready.
static Result<const Node*> find_ready_node(const Store& store, const std::string& name) {
  TRY(const Node* node, find_node(store, name));
  if (node->state != NodeState::kReady)
    return fail(Code::kConflict, "node " + display_name(*node) + " is down");
  return node;
}

// ---- Creation and removal

static Result<ClusterVolume> new_volume(const Context& context, const VolumeRequest& request) {
  TRY(ClusterVolume volume, make_volume(request.name, request.labels, request.options));
  TRYV(check_new_options(volume, /*current=*/nullptr));
  volume.meta.id = context.entropy.swarm_id();
  return volume;
}

Result<Command> create_volume(const Context& context, const VolumeRequest& request) {
  if (const ClusterVolume* current = context.store.volume_by_name(request.name)) {
    TRYV(check_is_not_removed(context.store, request.name));
    if (request.options.empty() || request.options == current->driver_options) return Command{};
    ClusterVolume volume = *current;
    TRYV(set_volume_options(volume, request.options));
    TRYV(check_new_options(volume, current));
    return write_volume(context, std::move(volume));
  }
  TRY(ClusterVolume volume, new_volume(context, request));
  TRYV(check_name_is_unused(context.store, request.name));
  // If a service has used a local volume of this name, the leader starts the creation on that node instead.
  const Node* node = context.store.node(request.preferred_node_id);
  if (node && is_schedulable(*node) && context.store.indexes.nodes_by_local_volume(request.name).empty())
    start_creation(volume, node->meta.id, VolumeOperationKind::kCreate, context.now);
  return write_volume(context, std::move(volume));
}

Result<> check_can_adopt(const Store& store, const std::string& name, const std::string& node_name) {
  const ClusterVolume* current = store.volume_by_name(name);
  if (current && current->has_data)
    return fail(Code::kConflict, "volume " + name + " is already a cluster volume");
  // A second adoption would make the first one fail, although that may have converted its local volume
  // already.
  if (current && current->operation && current->operation->kind == VolumeOperationKind::kAdopt)
    return fail(Code::kConflict, "volume " + name + " is already being adopted");
  TRYV(find_ready_node(store, node_name));
  return check_services_can_adopt(store, name);
}

Result<Command> adopt_volume(const Context& context, const VolumeRequest& request,
                             const std::string& node_name) {
  TRYV(check_can_adopt(context.store, request.name, node_name));
  TRY(const Node* node, find_node(context.store, node_name));
  const ClusterVolume* current = context.store.volume_by_name(request.name);
  // A cluster volume of this name may exist already. check_can_adopt() has ensured that it has no data.
  TRY(ClusterVolume volume, current ? Result<ClusterVolume>(*current) : new_volume(context, request));
  if (!request.options.empty()) TRYV(set_volume_options(volume, request.options));
  TRYV(check_new_options(volume, current));
  start_creation(volume, node->meta.id, VolumeOperationKind::kAdopt, context.now);
  return write_volume(context, std::move(volume));
}

Result<> check_volume_is_unused(const Store& store, const std::string& name, WallTime now) {
  TRY(const ClusterVolume* current, find_volume(store, name));
  std::vector<std::string> users;
  for (const Service* service : services_mounting(store, name))
    users.push_back("service " + service->spec.name);
  // A task may still be running after its service was removed or has dropped the mount. Such a task is
  // reported only if nothing else uses the volume.
  const Node* primary = store.node(current->primary);
  for (const auto& id : store.indexes.tasks_by_node(current->primary))
    if (const ClusterTask& task = *store.task(id); users.empty() && primary &&
                                                   may_be_running(task, *primary, now) &&
                                                   mounts_volume(store, task.spec, name))
      users.push_back("task " + id);
  if (users.empty()) return {};
  return fail(Code::kConflict, "remove " + name + ": volume is in use - [" + join(users, ", ") + "]");
}

Result<Command> remove_volume(const Context& context, const std::string& name, Deletion deletion) {
  const Store& store = context.store;
  // Only someone who has looked up the removed volumes knows such a name.
  if (!check_is_not_removed(store, name)) return purge_volume(context, name);
  TRYV(check_volume_is_unused(store, name, context.now));
  ClusterVolume volume = *store.volume_by_name(name);
  if (deletion == Deletion::kDelayed && volume.has_data) {
    start_removal(volume, context.now);
    if (store.volume_by_name(volume.name))
      return fail(Code::kConflict, "remove " + name + ": remove the volume " + volume.name + " first");
  } else {
    mark_removed(volume, context.now);
  }
  return write_volume(context, std::move(volume));
}

std::vector<const ClusterVolume*> find_removed_volumes(const Store& store, const std::string& name) {
  if (const ClusterVolume* volume = store.volume_by_name(name); volume && volume->removal) return {volume};
  std::vector<const ClusterVolume*> found;
  for (const auto& [id, volume] : store.volumes)
    if (volume.removal && volume.removal->name == name) found.push_back(&volume);
  return found;
}

static Result<ClusterVolume> find_removed_volume(const Store& store, const std::string& name) {
  const auto found = find_removed_volumes(store, name);
  if (found.empty()) return fail(Code::kNotFound, "no such removed volume: " + name);
  if (found.size() == 1) return *found.front();
  return fail(Code::kConflict, std::to_string(found.size()) + " removed volumes were named " + name +
                                   ": use the name that \"panal volume removed\" shows for one of them");
}

Result<Command> purge_volume(const Context& context, const std::string& name) {
  TRY(ClusterVolume volume, find_removed_volume(context.store, name));
  mark_removed(volume, context.now);
  return write_volume(context, std::move(volume));
}

Result<Command> undelete_volume(const Context& context, const std::string& name,
                                const std::string& new_name) {
  TRY(ClusterVolume volume, find_removed_volume(context.store, name));
  volume.name = new_name.empty() ? volume.removal->name : new_name;
  volume.removal.reset();
  TRYV(check_volume_name(volume.name));
  if (context.store.volume_by_name(volume.name))
    return fail(Code::kConflict,
                "volume " + volume.name + " already exists: give the removed one a new name");
  TRYV(check_name_is_unused(context.store, volume.name));
  TRYV(set_volume_options(volume, Labels(volume.driver_options)));
  return write_volume(context, std::move(volume));
}

Result<Command> dismiss_left_data(const Context& context, const std::string& name,
                                  const std::string& node_id) {
  Command command = forget_left_data(context.store, name, node_id, context.now);
  if (!command.empty()) return command;
  return fail(Code::kNotFound, "no service has left data in volume " + name +
                                   (node_id.empty() ? "" : " on " + node_name(context.store, node_id)));
}

// ---- Moves

// Returns why the node cannot take the services, or an empty string. The leader also checks its resources.
static std::string explain_unsuitable(const Store& store, const SharedVolumes& shared, const Node& node) {
  if (node.state != NodeState::kReady) return "it is down";
  if (!is_schedulable(node)) return "its availability is " + std::string(name_of(node.spec.availability));
  for (const std::string& id : shared.service_ids)
    if (const Service& service = *store.service(id);
        !is_job(service.spec.mode) && !satisfies_placement(service.spec.task, node))
      return "it does not satisfy the placement of service " + service.spec.name;
  return {};
}

// Chooses the target of a move among the nodes that can run the volume's services. It prefers a replica,
// which has the least to copy, and then the node with the lowest task count.
static Result<const Node*> choose_target(const Store& store, const ClusterVolume& volume,
                                         const SharedVolumes& shared) {
  const auto rank = [&](const Node& node) {
    return std::pair(role_of(volume, node.meta.id) != VolumeRole::kReplica,
                     store.indexes.tasks_by_node(node.meta.id).size());
  };
  const Node* best = nullptr;
  for (const auto& [id, node] : store.nodes)
    if (id != volume.primary && (!best || rank(node) < rank(*best)) &&
        explain_unsuitable(store, shared, node).empty())
      best = &node;
  if (!best)
    return fail(Code::kConflict,
                "cannot move volume " + volume.name + ": no other node can run its services");
  return best;
}

Result<Command> move_volume(const Context& context, const std::string& name, const std::string& target_name) {
  const Store& store = context.store;
  TRY(const ClusterVolume* current, find_volume(store, name));
  const auto refuse = [&](const std::string& reason) {
    return fail(Code::kConflict, "cannot move volume " + name + reason);
  };
  const SharedVolumes shared = find_shared_volumes(store, *current);
  for (const std::string& id : shared.volume_ids) {
    const ClusterVolume& volume = *store.volume(id);
    // A creation can start over on another node, because no task has used the volume yet.
    const bool is_busy = volume.operation && volume.operation->kind != VolumeOperationKind::kCreate;
    if (is_busy || !volume.failover_target.empty())
      return refuse(": another operation on volume " + volume.name + " is in progress");
    if (const Node* primary = store.node(volume.primary);
        volume.has_data && (!primary || primary->state != NodeState::kReady))
      return refuse(": " + (primary ? display_name(*primary) + " is down; " : "its node was removed; ") +
                    describe_recovery(store, volume));
  }
  TRY(const Node* target,
      target_name.empty() ? choose_target(store, *current, shared) : find_node(store, target_name));
  if (target->meta.id == current->primary) return refuse(": it is already on " + display_name(*target));
  if (const std::string reason = explain_unsuitable(store, shared, *target); !reason.empty())
    return refuse(" to " + display_name(*target) + ": " + reason);

  ClusterVolume volume = *current;
  // A volume without data has nothing to copy, so its creation starts over on the target.
  if (volume.has_data)
    start_move(volume, target->meta.id, context.now);
  else
    start_creation(volume, target->meta.id, VolumeOperationKind::kCreate, context.now);
  // Without this flag, the leader would cancel the move, because the current primary is still suitable.
  volume.operation->is_requested = true;
  return write_volume(context, std::move(volume));
}

uint64_t started_operation(const Command& command, const std::string& name) {
  for (const Change& change : command.changes)
    if (const auto* volume = change.object ? std::get_if<ClusterVolume>(&*change.object) : nullptr;
        volume && volume->name == name && volume->operation)
      return volume->operation->id;
  return 0;
}

// ---- Failover

// Combines the volume's current record with its reports from `statuses`. The reports may be slightly older
// than the record, and are missing if the leader has not responded.
static VolumeStatus status_of(const ClusterVolume& volume, const std::vector<VolumeStatus>& statuses) {
  VolumeStatus current{volume};
  for (const VolumeStatus& status : statuses)
    if (status.volume.meta.id == volume.meta.id) current.reports = status.reports;
  return current;
}

// Returns true if the primary is up, reports no error and is not outdated. It is outdated after the swarm
// was restored from an old backup: a member or the failover's `target` then reports a newer epoch than the
// store. After its own disk was restored, it may serve older data than a replica has.
static bool has_working_primary(const Store& store, const VolumeStatus& status, const std::string& target) {
  const Node* primary = store.node(status.volume.primary);
  const auto report = status.reports.find(status.volume.primary);
  return primary && is_presumed_up(*primary) &&
         (report == status.reports.end() ||
          (report->second.error.empty() && !find_problem(report->second, "stale"))) &&
         find_member_ahead_of_store(status).empty() && !has_unlisted_copy(status, target);
}

// Returns a running replica about which nothing is known, or an empty string. It may have the newest data.
static std::string find_unreported_replica(const Store& store, const VolumeStatus& status) {
  for (const std::string& id : status.volume.replicas)
    if (const Node* node = store.node(id); node && is_presumed_up(*node) && !status.reports.contains(id))
      return id;
  return {};
}

Result<Command> fail_over_volume(const Context& context, const std::string& name,
                                 const std::string& target_name, const std::vector<VolumeStatus>& statuses) {
  const Store& store = context.store;
  TRY(const ClusterVolume* named, find_volume(store, name));
  const auto refuse = [&](const std::string& reason) {
    return fail(Code::kConflict, "cannot fail over volume " + name + ": " + reason);
  };
  if (!named->has_data) return refuse("it has no data yet");
  std::string preferred;
  if (!target_name.empty()) {
    TRY(const Node* node, find_ready_node(store, target_name));
    preferred = node->meta.id;
  }
  std::vector<VolumeStatus> together;
  for (const std::string& id : find_shared_volumes(store, *named).volume_ids)
    if (const ClusterVolume& volume = *store.volume(id); volume.has_data && volume.primary == named->primary)
      together.push_back(status_of(volume, statuses));
  const auto is_working = [&](const VolumeStatus& status) {
    return has_working_primary(store, status, preferred);
  };
  if (std::ranges::all_of(together, is_working))
    return refuse("its primary " + node_name(store, named->primary) +
                  " is not marked as down; if it has just failed, try again in a few seconds; to move the " +
                  "volume without data loss, run: panal volume move " + name);
  // Without its report, a replica can be neither ranked nor promoted. Naming another node skips this check.
  for (const VolumeStatus& status : together)
    if (const std::string silent = find_unreported_replica(store, status);
        !silent.empty() && (preferred.empty() || preferred == silent))
      return refuse("the leader has not reported the state of the replica on " + node_name(store, silent) +
                    ": try again, or name another node");

  const auto candidates = find_group_candidates(store, together, preferred);
  if (candidates.empty()) return refuse(explain_no_candidate(store, together));
  if (!preferred.empty() && std::ranges::count(candidates, preferred, &GroupCandidate::node_id) == 0)
    return refuse(node_name(store, preferred) + " has no complete replica" +
                  (together.size() > 1 ? " of each volume of its services" : "") + ", but " +
                  node_name(store, candidates.front().node_id) + " has");
  Command command;
  command.time = context.now;
  for (VolumeStatus& status : together) {
    status.volume.failover_target = preferred.empty() ? candidates.front().node_id : preferred;
    command.put(Kind::kVolume, status.volume, status.volume.meta.version);
  }
  return command;
}

}  // namespace panal::control
