#include "recovery/backups/plan.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "node/image_gc/copy_plan.h"
#include "recovery/backups/item_records.h"
#include "recovery/backups/own_registry.h"
#include "recovery/state/data_loss.h"
#include "recovery/state/item_users.h"
#include "recovery/storage/archive.h"
#include "swarm/volumes/mounts.h"

namespace panal {
namespace {

bool is_container(const BackupOwner& owner) { return !owner.container.empty(); }

struct Holder {
  const NodeSurveyResult* node = nullptr;
  const NodeInventory::Entry* entry = nullptr;

  BackupItem item() const {
    BackupItem item = entry->item;
    item.node_id = node->node_id;
    item.node = node->node;
    item.loss = DataLoss::kNone;
    item.superseded_by = SupersededBy::kNothing;
    item.is_node_image = false;
    std::erase_if(item.owners, [](const BackupOwner& owner) { return !owner.service.empty(); });
    return item;
  }
};

class BackupPlanner {
 public:
  BackupPlanner(const Store* store, const std::vector<NodeSurveyResult>& nodes,
                const BackupManifest& previous)
      : store_(store), previous_(previous), records_(previous.items) {
    if (store) locations_.emplace(*store);
    if (store) service_images_ = spec_images(*store);
    for (const NodeSurveyResult& node : nodes) {
      nodes_[node.node_id] = &node;
      if (!node.inventory) continue;
      for (const NodeInventory::Entry& entry : node.inventory->entries)
        holders_[entry.item.kind][entry.item.name].push_back({&node, &entry});
      for (const std::string& text : node.inventory->uncovered) leave_out(node, text);
    }
  }

  BackupPlan run() {
    plan_.manifest.has_swarm = store_ != nullptr;
    if (store_) plan_.manifest.cluster_id = store_->cluster.meta.id;
    for (const auto& [id, node] : nodes_)
      if (!node->inventory) add_absent_node(*node);
    if (store_) add_cluster_volumes();
    add_images();
    for (const BackupKind kind : {BackupKind::kClusterVolume, BackupKind::kLocalVolume, BackupKind::kBind})
      for (const auto& [name, holders] : holders_[kind])
        for (const Holder& holder : holders) add_own_item(holder);
    for (auto& [place, leftover] : records_.leftovers())
      keep_or_drop(std::move(leftover.record), leftover.cause);
    add_node_records(store_, nodes_, previous_, plan_.manifest);
    if (omitted_count_ > 0)
      plan_.manifest.gaps.push_back(
          {.message = fmt::format("{} items exceed the limit of {}: label volumes with panal.backup=skip",
                                  omitted_count_, kMaxBackupItems)});
    return std::move(plan_);
  }

 private:
  enum class Source { kPreviousCopy, kUpload };

  void add(BackupItem item, Source source, bool is_replaceable = false) {
    if (!added_.insert(place_of(item)).second) return;
    BackupItem record = records_.take(item, is_replaceable).value_or(BackupItem{});
    // The limit applies only to new items, so that it never drops a last copy.
    if (record.name.empty() && previous_.items.size() + new_count_++ >= kMaxBackupItems) {
      ++omitted_count_;
      return;
    }
    const bool has_containers = !item.owners.empty();
    for (const BackupOwner& owner : record.owners)
      if (!has_containers || !is_container(owner)) item.owners.push_back(owner);
    if (locations_ && item.kind != BackupKind::kImage) locations_->update_owners(item);
    if (item.origin == DataOrigin{}) item.origin = record.origin;
    item.id = record.id;
    item.repository = record.repository;
    item.fully_read = record.fully_read;
    record.copy.added_bytes = 0;
    item.copy = record.image_id == item.image_id ? record.copy : BackupCopy{};

    const size_t index = plan_.manifest.items.size();
    if (record.has_copy() && !item.has_copy()) plan_.replaced_images[index] = std::move(record);
    if (source == Source::kUpload && (item.kind != BackupKind::kImage || !item.has_copy()))
      plan_.uploads[item.node_id].push_back(index);
    plan_.manifest.items.push_back(std::move(item));
  }

  // A label that skips the item ends its backups, unless that is only because another of its users is gone.
  void skip(const BackupItem& item, const Holder& holder) {
    const bool is_labeled = !holder.entry->is_switched_off && !item.is_definition;
    if (is_labeled && !holder.entry->is_excluded)
      leave_out(*holder.node, item.description() + ": it has the label panal.backup=skip");
    auto record = records_.take(item, holder.entry->is_replaceable);
    const auto is_absent = [&](const BackupOwner& owner) {
      if (is_container(owner)) return std::ranges::count(item.owners, owner) == 0;
      const Service* service = store_ ? service_of(*store_, owner) : nullptr;
      // A user without the role admin may have added the label, and cannot give up a host's directory.
      return !service || !(holder.entry->is_excluded || skips_backups(service->spec)) ||
             item.kind == BackupKind::kBind;
    };
    if (record && (record->has_vanished() || !is_labeled ||
                   (!item.labels.contains(kBackupLabel) && std::ranges::any_of(record->owners, is_absent))))
      keep_or_drop(std::move(*record), DataLoss::kUncovered);
  }

  // For a record that no current data continues.
  void keep_or_drop(BackupItem record, DataLoss cause) {
    const NodeSurveyResult* node = nodes_.contains(record.node_id) ? nodes_.at(record.node_id) : nullptr;
    if (is_removed_on_purpose(record, node)) return;
    record.is_in_use = false;
    record.error.clear();
    record.copy.added_bytes = 0;
    if (node) record.node = node->node;
    if (record.kind == BackupKind::kImage && !record.is_node_image) {
      // The backup may have the only copy of an image that a service names.
      if (!service_images_.contains(record.name) || holders_[BackupKind::kImage].contains(record.name))
        return;
    } else if (!record.has_vanished() && record.is_per_node() && node && !node->inventory) {
      record.error = describe_absence(*node);
    } else if (!record.has_data()) {
      return;
    } else if (!record.has_vanished()) {
      record.loss = node || cause == DataLoss::kOverwritten ? cause : DataLoss::kNodeGone;
    }
    plan_.manifest.items.push_back(std::move(record));
  }

  bool is_removed_on_purpose(const BackupItem& record, const NodeSurveyResult* node) {
    if (!node || !node->inventory) return false;
    // Removing what has taken the place of vanished data says nothing about that data.
    if (record.has_vanished()) return false;
    if (was_discarded(record, node->inventory->discarded)) return true;
    // Only `volume rm` takes a volume out of the store. It is also the way to give up a lost primary.
    if (record.kind != BackupKind::kClusterVolume || !store_ || !previous_.has_swarm || !record.error.empty())
      return false;
    const ClusterVolume* volume = store_->volume_by_name(record.name);
    return (previous_.cluster_id.empty() || previous_.cluster_id == plan_.manifest.cluster_id) &&
           !unlisted_.contains(record.name) && (!volume || !record.was_copied_from({volume->meta.created}));
  }

  static std::string describe_absence(const NodeSurveyResult& node) {
    return node.is_down ? fmt::format("node {} is down", node.node)
                        : fmt::format("node {}: {}", node.node, node.inventory.error().message);
  }

  void leave_out(const NodeSurveyResult& node, const std::string& text) {
    if (plan_.manifest.uncovered.size() < kMaxBackupItems)
      plan_.manifest.uncovered.push_back(to_utf8((store_ ? node.node + ": " + text : text).substr(0, 500)));
  }

  void add_absent_node(const NodeSurveyResult& node) {
    const std::string error = describe_absence(node);
    plan_.manifest.gaps.push_back({node.node_id, node.node, node.is_down, error});
    // A restore must know of a volume that has never been copied, or its service would start empty.
    if (const Node* stored = store_ ? store_->node(node.node_id) : nullptr)
      for (const LocalVolumeUse& use : stored->local_volumes)
        if (BackupItem item{.name = use.volume, .node_id = node.node_id, .node = node.node, .error = error};
            !records_.find(item))
          add(std::move(item), Source::kPreviousCopy);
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

  // Whether a failover since that copy has gone on with older data.
  static bool has_fallen_behind(const ClusterVolume& volume, WallTime copied) {
    return std::ranges::any_of(volume.history, [&](const EpochStart& start) {
      return start.cause == EpochCause::kFailover && start.data_time + volume.options.interval < copied &&
             copied < start.time;
    });
  }

  void add_cluster_volumes() {
    for (const auto& [id, volume] : store_->volumes) {
      if (!volume.has_data || volume.removal || volume.is_removed) continue;
      Holder source = find_source(volume);
      BackupItem item{.kind = BackupKind::kClusterVolume,
                      .name = volume.name,
                      .node_id = source.node ? source.node->node_id : volume.primary,
                      .labels = volume.labels,
                      .options = volume.driver_options,
                      .origin = {.created = volume.meta.created}};
      item.node = node_name(*store_, item.node_id);
      if (source.entry) item.owners = source.item().owners;
      item.is_labeled_live = source.entry && source.entry->item.is_labeled_live;
      item.is_spool = source.entry && source.entry->item.is_spool;
      if (source.entry && source.entry->is_skipped) {
        skip(item, source);
        continue;
      }
      const BackupItem* record = records_.find(item);
      const WallTime copied = record && !record->has_vanished() && record->was_copied_from(item.origin)
                                  ? record->copy.time
                                  : WallTime{};
      if (source.entry && source.entry->is_replica && source.entry->item.copy.time < copied) source = {};
      if (auto newer = has_fallen_behind(volume, copied) ? records_.take(item, /*is_replaceable=*/false)
                                                         : std::nullopt)
        keep_or_drop(std::move(*newer), DataLoss::kOverwritten);
      if (!source.entry || source.entry->is_replica) add_unavailable_primary(volume, source, item);
      add(std::move(item), source.entry ? Source::kUpload : Source::kPreviousCopy);
    }
  }

  void add_unavailable_primary(const ClusterVolume& volume, const Holder& source, BackupItem& item) {
    const Node* primary = store_->node(volume.primary);
    const std::string name = node_name(*store_, volume.primary);
    item.error = fmt::format("its primary {} is unavailable, {}", name,
                             source.entry ? "so a replica was read" : "and no replica has newer data");
    plan_.manifest.gaps.push_back({volume.primary, name, primary && primary->state == NodeState::kDown,
                                   item.description() + ": " + item.error});
  }

  void add_images() {
    std::set<std::pair<std::string, BackupOwner>> containers;  // with the ID of their node
    for (const auto& [reference, holders] : holders_[BackupKind::kImage])
      for (const Holder& holder : holders)
        for (const BackupOwner& owner : holder.entry->item.owners)
          containers.emplace(holder.node->node_id, owner);

    for (const auto& [reference, holders] : holders_[BackupKind::kImage]) {
      const bool is_registry_safe = !is_in_own_registry(store_, reference);
      const Holder best = std::ranges::max(holders, {}, [](const Holder& holder) {
        return std::tuple(holder.entry->is_in_registry, holder.entry->platform_count,
                          !holder.entry->is_peer_copy);
      });
      if (service_images_.contains(reference) && !(best.entry->is_in_registry && is_registry_safe)) {
        BackupItem item = best.item();
        item.owners.clear();
        add(std::move(item), Source::kUpload);
      }
      for (const Holder& holder : holders) {
        BackupItem item = holder.item();
        item.is_node_image = true;
        const BackupItem* record = records_.find(item);
        // A manager before 0.15.0 does not name the containers of its images.
        const bool is_wanted = !item.owners.empty() || (record ? !is_superseded(*record, containers)
                                                               : !service_images_.contains(reference) &&
                                                                     !is_worker_node(store_, item.node_id));
        if (is_wanted && !(holder.entry->is_in_registry && is_registry_safe))
          add(std::move(item), Source::kUpload);
        else
          records_.take(item, /*is_replaceable=*/true);
      }
    }
    std::erase_if(records_.leftovers(), [&containers](const auto& entry) {
      // The image is gone, and one of its containers has moved on.
      const BackupItem& image = entry.second.record;
      return image.is_node_image && std::ranges::any_of(image.owners, [&](const BackupOwner& owner) {
               return containers.contains({image.node_id, owner});
             });
    });
  }

  // Whether all containers of an image now use another one.
  static bool is_superseded(const BackupItem& image,
                            const std::set<std::pair<std::string, BackupOwner>>& containers) {
    return !image.owners.empty() && std::ranges::all_of(image.owners, [&](const BackupOwner& owner) {
      return containers.contains({image.node_id, owner});
    });
  }

  // Adds an item that only this node knows of.
  void add_own_item(const Holder& holder) {
    const BackupItem item = holder.item();
    const bool is_valid = item.kind == BackupKind::kBind ? item.name == "/" + clean_path(item.name)
                                                         : is_valid_name(item.name, /*min_length=*/1);
    const bool is_for_swarm = store_ && item.kind == BackupKind::kClusterVolume;
    if (!is_valid || (is_for_swarm && store_->volume_by_name(item.name))) return;
    if (is_for_swarm) {
      unlisted_.insert(item.name);
      return leave_out(*holder.node,
                       "volume " + item.name + ": the swarm does not list it, so run \"panal volume adopt\"");
    }
    if (item.is_definition && plan_.manifest.definitions.size() < kMaxBackupItems)
      plan_.manifest.definitions.push_back(item);
    if (holder.entry->is_skipped) return skip(item, holder);
    add(item, Source::kUpload, holder.entry->is_replaceable);
  }

  const Store* const store_;
  const BackupManifest& previous_;
  ItemRecords records_;
  std::optional<DataLocations> locations_;
  std::map<std::string, SpecImage> service_images_;
  SurveysById nodes_;
  std::map<BackupKind, std::map<std::string, std::vector<Holder>>> holders_;  // by kind and name
  std::set<ItemPlace> added_;
  std::set<std::string> unlisted_;
  size_t new_count_ = 0, omitted_count_ = 0;
  BackupPlan plan_;
};

}  // namespace

BackupPlan plan_backup(const Store* store, const std::vector<NodeSurveyResult>& nodes,
                       const BackupManifest& previous) {
  return BackupPlanner(store, nodes, follow_rejoined_nodes(store, nodes, previous)).run();
}

bool BackupPlan::reads_all_files(size_t index, const std::string& repository) const {
  // No file that was wrongly taken for unchanged stays so for longer.
  constexpr Duration kFullReadInterval = std::chrono::days(30);
  const BackupItem& item = manifest.items[index];
  return item.repository != repository || has_elapsed(manifest.time, item.fully_read, kFullReadInterval);
}

void BackupPlan::record_copy(size_t index, std::string repository, BackupCopy copy) {
  if (reads_all_files(index, repository)) manifest.items[index].fully_read = manifest.time;
  // Empty directories or files may be all that is left.
  if (manifest.items[index].copy.size_bytes > 0 && copy.size_bytes == 0 && !manifest.items[index].is_spool) {
    BackupItem last = manifest.items[index];
    last.loss = DataLoss::kEmptied;
    last.is_in_use = false;
    last.error.clear();
    manifest.items.push_back(std::move(last));
    manifest.items[index].id.clear();
  }
  manifest.items[index].repository = std::move(repository);
  manifest.items[index].copy = std::move(copy);
}

void BackupPlan::record_gap(size_t index, std::string error, bool is_node_down) {
  BackupItem& item = manifest.items[index];
  manifest.gaps.push_back({item.node_id, item.node, is_node_down,
                           fmt::format("{} on {}: {}", item.description(), item.node, error)});
  if (replaced_images.contains(index)) item = replaced_images.at(index);
  item.error = std::move(error);
}

}  // namespace panal
