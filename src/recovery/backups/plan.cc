#include "recovery/backups/plan.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "node/image_gc/copy_plan.h"
#include "recovery/state/item_users.h"
#include "recovery/storage/archive.h"
#include "swarm/volumes/mounts.h"

namespace panal {
namespace {

using ItemKey = std::tuple<BackupKind, std::string, std::string>;

ItemKey key_of(const BackupItem& item) {
  return {item.kind, item.name, item.is_per_node() ? item.node_id : ""};
}

struct Holder {
  const NodeSurveyResult* node = nullptr;
  const NodeInventory::Entry* entry = nullptr;

  BackupItem item() const {
    BackupItem item = entry->item;
    item.node_id = node->node_id;
    item.node = node->node;
    return item;
  }
};

class BackupPlanner {
 public:
  BackupPlanner(const Store* store, const std::vector<NodeSurveyResult>& nodes,
                const BackupManifest& previous)
      : store_(store), nodes_(nodes) {
    for (const BackupItem& item : previous.items) previous_[key_of(item)] = &item;
    for (const NodeSurveyResult& node : nodes) {
      if (!node.inventory) continue;
      for (const NodeInventory::Entry& entry : node.inventory->entries)
        holders_[entry.item.kind][entry.item.name].push_back({&node, &entry});
      for (const std::string& text : node.inventory->uncovered) leave_out(node, text);
    }
  }

  BackupPlan run() {
    for (const NodeSurveyResult& node : nodes_)
      if (!node.inventory) add_absent_node(node);
    if (store_) add_items_of_removed_nodes();
    if (store_) add_cluster_volumes();
    add_images();
    for (const BackupKind kind : {BackupKind::kClusterVolume, BackupKind::kLocalVolume, BackupKind::kBind})
      for (const auto& [name, holders] : holders_[kind])
        for (const Holder& holder : holders) add_own_item(holder);
    if (omitted_count_ > 0)
      plan_.manifest.gaps.push_back(
          {.message = fmt::format("{} items exceed the limit of {}: label volumes with panal.backup=skip",
                                  omitted_count_, kMaxBackupItems)});
    return std::move(plan_);
  }

 private:
  enum class Source { kPreviousCopy, kUpload };

  void add(BackupItem item, Source source) {
    if (!added_.insert(key_of(item)).second) return;
    const auto previous = previous_.find(key_of(item));
    const bool is_known = previous != previous_.end();
    // The limit applies only to new items, so that it never drops a last copy.
    if (!is_known && previous_.size() + new_count_++ >= kMaxBackupItems) {
      ++omitted_count_;
      return;
    }
    const bool has_copy = is_known && previous->second->image_id == item.image_id;
    item.copy = has_copy ? previous->second->copy : BackupCopy{};
    item.copy.added_bytes = 0;
    item.repository = has_copy ? previous->second->repository : "";
    if (source == Source::kUpload) plan_.uploads[item.node_id].push_back(plan_.manifest.items.size());
    plan_.manifest.items.push_back(std::move(item));
  }

  void keep_last_copy(BackupItem item) {
    item.error.clear();
    add(std::move(item), Source::kPreviousCopy);
  }

  void leave_out(const NodeSurveyResult& node, const std::string& text) {
    if (plan_.manifest.uncovered.size() < kMaxBackupItems)
      plan_.manifest.uncovered.push_back(to_utf8((store_ ? node.node + ": " + text : text).substr(0, 500)));
  }

  void add_absent_node(const NodeSurveyResult& node) {
    const std::string error = node.is_down
                                  ? fmt::format("node {} is down", node.node)
                                  : fmt::format("node {}: {}", node.node, node.inventory.error().message);
    plan_.manifest.gaps.push_back({node.node_id, node.node, node.is_down, error});
    for (const auto& [key, item] : previous_) {
      if (item->node_id != node.node_id || !item->is_per_node()) continue;
      BackupItem carried = *item;
      carried.is_in_use = false;
      carried.error = error;
      add(std::move(carried), Source::kPreviousCopy);
    }
    // A restore must know of a volume that has never been copied, or its service would start empty.
    if (const Node* stored = store_ ? store_->node(node.node_id) : nullptr)
      for (const LocalVolumeUse& use : stored->local_volumes)
        add({.name = use.volume, .node_id = node.node_id, .node = node.node, .error = error},
            Source::kPreviousCopy);
  }

  // Until a service starts elsewhere, the backup may have the only copy of its data.
  void add_items_of_removed_nodes() {
    for (const auto& [key, item] : previous_) {
      if (!item->is_per_node() || item->copy.snapshot.empty() || store_->node(item->node_id) ||
          holders_[item->kind].contains(item->name) || services_needing(*store_, *item).empty())
        continue;
      leave_out({.node = item->node},
                item->description() + ": the node was removed, so the backup has only its last copy");
      keep_last_copy(*item);
    }
  }

  // Returns the primary, or else the newest replica.
  Holder find_source(const ClusterVolume& volume) {
    Holder best;
    for (const Holder& holder : holders_[BackupKind::kClusterVolume][volume.name]) {
      const VolumeRole role = role_of(volume, holder.node->node_id);
      if (role == VolumeRole::kPrimary && !holder.entry->is_replica) return holder;
      if (role == VolumeRole::kReplica && holder.entry->is_replica &&
          (!best.entry || best.entry->item.copy.time < holder.entry->item.copy.time))
        best = holder;
    }
    return best;
  }

  void add_cluster_volumes() {
    for (const auto& [id, volume] : store_->volumes) {
      if (!volume.has_data || volume.removal || volume.is_removed) continue;
      const Holder source = find_source(volume);
      if (source.entry && source.entry->is_skipped) {
        leave_out(*source.node, "volume " + volume.name + ": it has the label panal.backup=skip");
        continue;
      }
      BackupItem item{.kind = BackupKind::kClusterVolume,
                      .name = volume.name,
                      .node_id = source.node ? source.node->node_id : volume.primary,
                      .labels = volume.labels,
                      .options = volume.driver_options};
      item.node = node_name(*store_, item.node_id);
      if (!source.entry || source.entry->is_replica) add_unavailable_primary(volume, source, item);
      add(std::move(item), source.entry ? Source::kUpload : Source::kPreviousCopy);
    }
  }

  void add_unavailable_primary(const ClusterVolume& volume, const Holder& source, BackupItem& item) {
    const Node* primary = store_->node(volume.primary);
    const std::string name = node_name(*store_, volume.primary);
    item.error = fmt::format("its primary {} is unavailable, {}", name,
                             source.entry ? "so a replica was read" : "and so are its replicas");
    plan_.manifest.gaps.push_back({volume.primary, name, primary && primary->state == NodeState::kDown,
                                   item.description() + ": " + item.error});
  }

  void add_images() {
    const auto wanted = store_ ? spec_images(*store_) : std::map<std::string, SpecImage>();
    auto& held = holders_[BackupKind::kImage];
    for (const auto& [reference, holders] : held) {
      const auto rank = [](const Holder& holder) {
        return std::tuple(holder.entry->is_in_registry, holder.entry->platform_count,
                          !holder.entry->is_peer_copy);
      };
      const Holder best = std::ranges::max(holders, {}, rank);
      const Node* node = store_ ? store_->node(best.node->node_id) : nullptr;
      if (best.entry->is_in_registry ||
          (node && node->spec.role != NodeRole::kManager && !wanted.contains(reference)))
        continue;
      const auto previous = previous_.find({BackupKind::kImage, reference, ""});
      const bool is_stored = previous != previous_.end() && !previous->second->copy.snapshot.empty() &&
                             previous->second->image_id == best.entry->item.image_id;
      add(best.item(), is_stored ? Source::kPreviousCopy : Source::kUpload);
    }
    // The backup may have the only copy of an image that a service names.
    for (const auto& [key, item] : previous_)
      if (item->kind == BackupKind::kImage && !held.contains(item->name) && wanted.contains(item->name))
        keep_last_copy(*item);
  }

  // Adds an item that only this node knows of.
  void add_own_item(const Holder& holder) {
    const BackupItem item = holder.item();
    const bool is_valid = item.kind == BackupKind::kBind ? item.name == "/" + clean_path(item.name)
                                                         : is_valid_name(item.name, /*min_length=*/1);
    const bool is_for_swarm = store_ && item.kind == BackupKind::kClusterVolume;
    if (!is_valid || (is_for_swarm && store_->volume_by_name(item.name))) return;
    if (is_for_swarm)
      leave_out(*holder.node,
                "volume " + item.name + ": the swarm does not list it, so run \"panal volume adopt\"");
    else if (holder.entry->is_skipped)
      leave_out(*holder.node, item.description() + ": it has the label panal.backup=skip");
    else
      add(item, Source::kUpload);
  }

  const Store* const store_;
  const std::vector<NodeSurveyResult>& nodes_;
  std::map<ItemKey, const BackupItem*> previous_;
  std::map<BackupKind, std::map<std::string, std::vector<Holder>>> holders_;  // by kind and name
  std::set<ItemKey> added_;
  size_t new_count_ = 0, omitted_count_ = 0;
  BackupPlan plan_;
};

}  // namespace

BackupPlan plan_backup(const Store* store, const std::vector<NodeSurveyResult>& nodes,
                       const BackupManifest& previous) {
  return BackupPlanner(store, nodes, previous).run();
}

}  // namespace panal
