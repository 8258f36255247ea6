#include "recovery/restore/placement.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "recovery/restore/local_placement.h"
#include "recovery/restore/rival_copies.h"
#include "recovery/state/item_users.h"
#include "swarm/spec/held_tasks.h"

namespace panal {

RestoreHolds find_restore_holds(const RestoreState& restore) {
  RestoreHolds holds;
  if (restore.is_rehearsal) holds[kRehearsalHold];
  for (const RestoreItem& entry : restore.items) {
    if (entry.has_ended() && !(restore.is_rehearsal && entry.item.is_definition)) continue;
    holds[hold_key(entry.item)];
    if (entry.item.kind == BackupKind::kClusterVolume) holds[creation_hold_key(entry.item.name)];
  }
  for (const RestoreItem& entry : restore.items)
    if (const auto hold = holds.find(hold_key(entry.item));
        hold != holds.end() && entry.step == RestoreStep::kDone)
      hold->second.push_back(entry.node_id);
  return holds;
}

namespace {

struct SurvivingCopy {
  const Node* node = nullptr;
  bool is_newer = false;  // than the backup
};

// The former primary has every write, unless a replica has taken over since.
SurvivingCopy find_surviving_copy(const FormerNodes& former, const RestoreItem& entry) {
  SurvivingCopy best;
  WallTime best_time;
  for (const std::string& id : entry.former_copies) {
    const NodeInventory::Entry* copy = former.find_original(id, entry.item);
    if (!copy) continue;
    const WallTime time = id == entry.former_copies.front()
                              ? std::max(copy->item.copy.time, entry.item.copy.time)
                              : copy->item.copy.time;
    if (best.node && time <= best_time) continue;
    best_time = time;
    best = {former.successor(id), former.keeps_data(id) && time >= entry.item.copy.time};
  }
  return best;
}

// Returns whether the leader may create the volume empty.
bool place_cluster_volume(const Store& store, const FormerNodes& former, RestoreItem& entry,
                          RestorePlacement& placement) {
  const ClusterVolume* volume = store.volume_by_name(entry.item.name);
  const SurvivingCopy survivor = find_surviving_copy(former, entry);
  const bool is_adopted =
      volume && volume->has_data && volume->last_result.kind == VolumeOperationKind::kAdopt;
  if (entry.step != RestoreStep::kPending) {
    const bool is_stranded =
        entry.step == RestoreStep::kDone && !entry.has_kept_original && survivor.is_newer && !is_adopted;
    entry.newer_data_on = is_stranded ? display_name(*survivor.node) : "";
    return true;
  }
  if (!volume) {
    entry.step = RestoreStep::kSkipped;
    entry.message = "the volume was removed";
    return true;
  }
  if (!volume->has_data) {
    for (const std::string& id : entry.former_copies)
      if (std::string reason = former.explain_wait(id); !reason.empty()) defer_item(entry, std::move(reason));
    if (entry.step == RestoreStep::kWaiting) return false;
    // An older copy is adopted, too. The download then keeps it as a snapshot.
    if (survivor.node && !volume->operation) placement.adoptions[volume->name] = survivor.node->meta.id;
    if (survivor.node) return false;
  }

  const Node* primary = store.node(volume->primary);
  const bool is_ready = primary && primary->state == NodeState::kReady;
  if (is_ready && volume->has_data && !volume->operation) {
    assign_item(entry, *primary);
    entry.origin.created = volume->meta.created;
    entry.has_kept_original = is_adopted && (survivor.node != primary || survivor.is_newer);
    if (entry.has_kept_original) entry.step = RestoreStep::kDone;
  } else if (!is_ready || !volume->wait_reason.empty()) {
    const std::vector<const Service*> services = services_needing(store, entry.item);
    defer_item(entry, !volume->wait_reason.empty() ? volume->wait_reason
                      : primary                    ? "its node " + display_name(*primary) + " is down"
                                : explain_unplaced(services.empty() ? nullptr : services.front()));
  }
  return true;
}

// Returns an empty string if the item can be downloaded.
std::string explain_unrestorable(const RestoreState& restore, const BackupItem& item) {
  if (item.is_definition)
    return restore.is_rehearsal ? "a rehearsal must not mount the original's device" : "";
  return item.has_copy() || item.is_uncovered ? "" : "the backup has no copy, because " + item.error;
}

}  // namespace

RestorePlacement place_items(const Store* store, const std::string& own_id, const std::string& own_name,
                             RestoreState& restore, const NodeInventories* inventories) {
  for (RestoreItem& entry : restore.items)
    if (!entry.has_ended() && entry.step != RestoreStep::kRunning)
      entry = {.item = entry.item, .node = store ? "" : own_name, .former_copies = entry.former_copies};

  RestorePlacement placement;
  std::vector<std::string> released;
  if (store && store->node(own_id)) {
    const FormerNodes former(*store, restore, inventories);
    std::vector<RestoreItem*> local;
    for (RestoreItem& entry : restore.items) {
      if (entry.item.is_per_node())
        local.push_back(&entry);
      else if (entry.item.kind == BackupKind::kImage && entry.step == RestoreStep::kPending)
        assign_item(entry, *store->node(own_id));
      else if (entry.item.kind == BackupKind::kClusterVolume && entry.step != RestoreStep::kSkipped &&
               place_cluster_volume(*store, former, entry, placement))
        released.push_back(creation_hold_key(entry.item.name));
    }
    placement.holds = place_local_items(*store, former, own_id, local);
  }
  for (RestoreItem& entry : restore.items)
    if (std::string reason = explain_unrestorable(restore, entry.item);
        !reason.empty() && !entry.has_ended()) {
      defer_item(entry, std::move(reason));
      if (entry.item.is_definition) entry.step = RestoreStep::kSkipped;
    }
  defer_contested_items(restore);
  for (RestoreItem& entry : restore.items)
    if (entry.item.is_uncovered && entry.step == RestoreStep::kPending && !entry.node.empty()) {
      entry.step = RestoreStep::kDone;
      entry.message = "the backup does not cover it";
    }
  placement.holds.merge(find_restore_holds(restore));
  for (const std::string& key : released) placement.holds.erase(key);
  return placement;
}

Command remove_misplaced_tasks(const Store& store, WallTime now) {
  Command command;
  command.time = now;
  command.base_index = store.index;
  for (const auto& [id, task] : store.tasks)
    if (task.status.state == TaskState::kAssigned && should_run(task) &&
        !restore_allows_node(store, task, task.node_id))
      command.remove(Kind::kTask, id);
  return command;
}

}  // namespace panal
