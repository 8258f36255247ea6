#include "recovery/restore/plan.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "recovery/state/item_users.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/held_tasks.h"

namespace panal {

static constexpr size_t kMaxMissingEntries = 50;

static std::string hold_key(const BackupItem& item) {
  if (item.kind == BackupKind::kBind) return "bind" + item.name;
  return (item.kind == BackupKind::kImage ? "image/" : "volume/") + item.name;
}

// ---- The start

// A service that has moved has left volumes of the same name on other nodes. The highest rank is its data.
static int rank_copy(const Store& backup, const BackupItem& item) {
  const Node* node = backup.node(item.node_id);
  const bool was_last_used =
      node && std::ranges::count(node->local_volumes, item.name, &LocalVolumeUse::volume) > 0;
  return item.is_in_use ? 2 : was_last_used ? 1 : 0;
}

static void skip_unwanted_copies(const Store& backup, std::vector<RestoreItem>& items) {
  std::map<std::string, int> best_ranks;
  for (const RestoreItem& entry : items) {
    int& best = best_ranks[hold_key(entry.item)];
    best = std::max(best, entry.item.kind == BackupKind::kClusterVolume ? 3 : rank_copy(backup, entry.item));
  }
  for (RestoreItem& entry : items) {
    const BackupItem& item = entry.item;
    if (!item.is_per_node()) continue;
    const std::vector<const Service*> services = services_needing(backup, item);
    const bool is_needed = !services.empty();
    const bool needs_one_copy =
        is_needed && std::ranges::all_of(services, [](const Service* service) {
          return service->spec.mode == ServiceMode::kReplicated && desired_replicas(*service) <= 1;
        });
    const int best = best_ranks[hold_key(item)];
    const Node* node = backup.node(item.node_id);
    if ((needs_one_copy || backup.volume_by_name(item.name)) && rank_copy(backup, item) < best)
      entry.message = "its services use another copy";
    // A worker must not be able to make a restore write to any path of a manager.
    else if (item.kind == BackupKind::kBind && !is_needed && (!node || node->spec.role != NodeRole::kManager))
      entry.message = "no service mounts it";
    if (!entry.message.empty()) entry.step = RestoreStep::kSkipped;
  }
}

RestoreState begin_restore(const BackupManifest& manifest, const Store* backup) {
  RestoreState restore{manifest.id, manifest.time, manifest.has_swarm};
  for (const BackupItem& item : manifest.items) restore.items.push_back({item});
  if (backup) {
    skip_unwanted_copies(*backup, restore.items);
    // With fewer nodes than copies, the first ones get a place.
    std::ranges::stable_sort(restore.items, std::greater(), [backup](const RestoreItem& entry) {
      return entry.item.is_per_node() ? rank_copy(*backup, entry.item) : 3;
    });
  }
  for (const BackupGap& gap : manifest.gaps) restore.missing.push_back(gap.message);
  restore.missing.insert(restore.missing.end(), manifest.uncovered.begin(), manifest.uncovered.end());
  if (restore.missing.size() > kMaxMissingEntries) restore.missing.resize(kMaxMissingEntries);
  return restore;
}

void forget_nodes(Store& backup, Entropy& entropy) {
  backup.nodes.clear();
  // A completed task stays, so that a job or a one-time migration does not run again.
  std::erase_if(backup.tasks,
                [](const auto& entry) { return entry.second.status.state != TaskState::kComplete; });
  for (auto& [id, service] : backup.services) service.rebalance.reset();
  // The tasks wait for their data, which an atomic deployment would take for a failure.
  for (auto& [name, history] : backup.stacks) history.deployments.clear();
  backup.cluster.lost_volumes.clear();
  backup.cluster.has_outdated_backup = false;

  // The leader creates each volume again. With a new ID, a copy on a machine that turns up cannot pass for
  // it.
  std::map<std::string, ClusterVolume> volumes;
  for (const auto& [id, old] : backup.volumes) {
    if (old.removal || old.is_removed) continue;
    ClusterVolume volume;
    volume.meta = old.meta;
    volume.meta.id = entropy.swarm_id();
    volume.name = old.name;
    volume.labels = old.labels;
    volume.driver_options = old.driver_options;
    volume.options = old.options;
    volumes[volume.meta.id] = volume;
  }
  backup.volumes = std::move(volumes);
}

RestoreHolds find_restore_holds(const RestoreState& restore) {
  RestoreHolds holds;
  for (const RestoreItem& entry : restore.items)
    if (!entry.has_ended()) holds[hold_key(entry.item)];
  for (const RestoreItem& entry : restore.items)
    if (const auto hold = holds.find(hold_key(entry.item));
        hold != holds.end() && entry.step == RestoreStep::kDone)
      hold->second.push_back(entry.node_id);
  return holds;
}

// ---- Placement

namespace {

class ItemPlacer {
 public:
  ItemPlacer(const Store& store, const std::string& own_id, RestoreState& restore)
      : store_(store), own_id_(own_id) {
    for (const auto& [id, task] : store.tasks) {
      const Node* node = store.node(task.node_id);
      if (!node || task.status.state != TaskState::kAssigned || !should_run(task)) continue;
      for (const std::string& key : restore_keys(task, *node)) wanting_[key].push_back(node);
    }
    for (const RestoreItem& entry : restore.items)
      if (entry.step == RestoreStep::kDone || entry.step == RestoreStep::kRunning)
        taken_.emplace(hold_key(entry.item), entry.node_id);
  }

  // With kSameName, a copy goes only to a node with the name of its old one. That pass comes first.
  enum class Pass { kSameName, kAny };
  void place(RestoreItem& entry, Pass pass) {
    if (entry.item.kind == BackupKind::kImage) return assign(entry, *store_.node(own_id_));
    if (entry.item.kind == BackupKind::kClusterVolume) return place_cluster_volume(entry);
    const std::vector<const Service*> services = services_needing(store_, entry.item);
    const auto awaited =
        std::ranges::find_if(services, [this](const Service* s) { return expects_tasks(*s); });
    const std::string key = hold_key(entry.item);

    std::vector<const Node*> nodes = wanting_[key];
    if (awaited == services.end()) nodes = possible_nodes(services);
    for (const Node* node : nodes)
      if (node->state == NodeState::kReady && !taken_.contains({key, node->meta.id}) &&
          (pass == Pass::kAny || display_name(*node) == entry.item.node))
        return assign(entry, *node);
    wait(entry, explain_wait(key, awaited == services.end() ? nullptr : *awaited));
  }

 private:
  void assign(RestoreItem& entry, const Node& node) {
    entry.step = RestoreStep::kPending;
    entry.message.clear();
    entry.node_id = node.meta.id;
    entry.node = display_name(node);
    taken_.emplace(hold_key(entry.item), entry.node_id);
  }

  static void wait(RestoreItem& entry, std::string reason) {
    entry.step = RestoreStep::kWaiting;
    entry.message = std::move(reason);
  }

  void place_cluster_volume(RestoreItem& entry) {
    const ClusterVolume* volume = store_.volume_by_name(entry.item.name);
    if (!volume) {
      entry.step = RestoreStep::kSkipped;
      entry.message = "the volume was removed";
      return;
    }
    const Node* primary = store_.node(volume->primary);
    const bool is_ready = primary && primary->state == NodeState::kReady;
    if (is_ready && volume->has_data && !volume->operation) return assign(entry, *primary);
    if (is_ready && volume->wait_reason.empty()) {
      entry.step = RestoreStep::kPending;
      return;
    }
    const std::vector<const Service*> services = services_needing(store_, entry.item);
    wait(entry, !volume->wait_reason.empty() ? volume->wait_reason
                : primary                    ? "its node " + display_name(*primary) + " is down"
                          : explain_wait("", services.empty() ? nullptr : services.front()));
  }

  bool expects_tasks(const Service& service) const {
    const auto& ids = store_.indexes.tasks_by_service(service.meta.id);
    if (ids.empty())
      return service.spec.mode == ServiceMode::kGlobal ||
             (service.spec.mode == ServiceMode::kReplicated && desired_replicas(service) > 0);
    return std::ranges::any_of(ids, [this](const std::string& id) {
      return should_run(*store_.task(id)) && !is_terminal(store_.task(id)->status.state);
    });
  }

  // This node comes first.
  std::vector<const Node*> possible_nodes(const std::vector<const Service*>& services) const {
    std::vector<const Node*> nodes;
    for (const auto& [id, node] : store_.nodes)
      if (std::ranges::all_of(services,
                              [&node](const Service* s) { return satisfies_placement(s->spec.task, node); }))
        nodes.insert(id == own_id_ ? nodes.begin() : nodes.end(), &node);
    return nodes;
  }

  std::string explain_wait(const std::string& key, const Service* service) const {
    if (const auto other = taken_.lower_bound({key, ""}); other != taken_.end() && other->first == key)
      return "another copy has taken its place, so it needs one more node, or a restore with --volume, "
             "--node and --to";
    if (!service) return "no node can take it";
    return fmt::format("no node can run service {} yet, and \"panal doctor\" says why", service->spec.name);
  }

  const Store& store_;
  const std::string& own_id_;
  std::map<std::string, std::vector<const Node*>> wanting_;  // the nodes with a held task, by key
  std::set<std::pair<std::string, std::string>> taken_;      // keys and node IDs
};

}  // namespace

void place_items(const Store* store, const std::string& own_id, const std::string& own_name,
                 RestoreState& restore) {
  std::vector<RestoreItem*> open;
  for (RestoreItem& entry : restore.items) {
    if (entry.has_ended() || entry.step == RestoreStep::kRunning) continue;
    entry = {entry.item};
    if (entry.item.copy.snapshot.empty()) {
      entry.step = RestoreStep::kWaiting;
      entry.message = "the backup has no copy, because " + entry.item.error;
    } else if (!store) {
      entry.node = own_name;
    } else {
      open.push_back(&entry);
    }
  }
  if (!store || !store->node(own_id)) return;

  ItemPlacer placer(*store, own_id, restore);
  for (const ItemPlacer::Pass pass : {ItemPlacer::Pass::kSameName, ItemPlacer::Pass::kAny})
    for (RestoreItem* entry : open)
      if (entry->node.empty()) placer.place(*entry, pass);
}

}  // namespace panal
