#include "recovery/backups/item_records.h"

#include <algorithm>

#include "recovery/state/data_loss.h"

namespace panal {

ItemPlace place_of(const BackupItem& item) {
  return {item.kind, item.name, item.is_per_node() ? item.node_id : ""};
}

namespace {

// Updates the records after restores, so that the next backup does not take their changes for a loss.
class RestoreFollower {
 public:
  RestoreFollower(const Store* store, std::vector<BackupItem>& records) : store_(store) {
    for (BackupItem& record : records)
      if (!record.has_vanished()) present_[place_of(record)] = &record;
  }

  // `restored` is null if the newest backup no longer lists the item.
  void follow(const ItemDecision& restore, BackupItem* restored) {
    BackupItem place{.kind = restore.kind, .name = restore.name, .node_id = restore.node_id};
    // An earlier restore has set the item's data aside, and that volume has kept its ID.
    if (restored && !restore.name.empty() && restored->name != restore.name) restored = nullptr;
    if (restored) {
      keep_newer_copy(restore, *restored);
      if (const auto own = present_.find(place_of(*restored));
          own != present_.end() && own->second == restored)
        present_.erase(own);
      revive(restore, *restored);
      place = *restored;
    }
    if (BackupItem* replaced = std::exchange(present_[place_of(place)], restored))
      displace(restore, *replaced);
    if (place.is_per_node()) displace_on_former_nodes(restore, place);
  }

  std::vector<BackupItem> newer_copies;

 private:
  static void revive(const ItemDecision& restore, BackupItem& record) {
    record.node_id = restore.node_id;
    record.origin = restore.origin;
    record.loss = DataLoss::kNone;
    record.superseded_by = SupersededBy::kNothing;
    record.fully_read = {};
    for (BackupOwner& owner : record.owners) owner.has_left = false;
  }

  // The item goes on from an older copy. Its newer one stays, unless the restore has set that data aside.
  void keep_newer_copy(const ItemDecision& restore, BackupItem record) {
    // Since the last backup, other data may have taken the item's place.
    const bool was_in_place = !record.has_vanished() &&
                              (!record.is_per_node() || record.node_id == restore.node_id) &&
                              compare_origins(record, restore.origin, record.is_file) == DataLoss::kNone;
    const bool is_set_aside = was_in_place && !restore.saved_as.empty();
    if (record.copy.snapshot == restore.snapshot || is_set_aside || !record.has_data() ||
        record.kind == BackupKind::kImage)
      return;
    record.id.clear();
    record.loss = DataLoss::kOverwritten;
    record.superseded_by = SupersededBy::kRestore;
    newer_copies.push_back(std::move(record));
  }

  static void displace(const ItemDecision& restore, BackupItem& replaced) {
    if (replaced.has_vanished() || replaced.kind == BackupKind::kImage) return;
    const bool has_same_origin = replaced.origin == restore.origin;
    if (has_same_origin && restore.saved_origin != DataOrigin{} && replaced.host_path().empty()) {
      replaced.name = restore.saved_as;
      replaced.origin = restore.saved_origin;
      replaced.owners.clear();
      return;
    }
    replaced.loss = has_same_origin ? DataLoss::kOverwritten : DataLoss::kReplaced;
    replaced.superseded_by = SupersededBy::kRestore;
  }

  // A machine that has joined again has a new node ID, and its records still have the former one. Only the
  // origin shows that the restore has replaced their data.
  void displace_on_former_nodes(const ItemDecision& restore, const BackupItem& place) {
    if (restore.origin == DataOrigin{}) return;
    for (auto next = present_.lower_bound({place.kind, place.name, ""}); next != present_.end(); ++next) {
      const auto& [kind, name, node_id] = next->first;
      if (kind != place.kind || name != place.name) break;
      const bool is_former = node_id != place.node_id && !(store_ && store_->node(node_id));
      if (is_former && next->second && next->second->origin == restore.origin)
        displace(restore, *next->second);
    }
  }

  const Store* const store_;
  std::map<ItemPlace, BackupItem*> present_;  // The values may be null.
};

}  // namespace

std::map<std::string, std::vector<std::string>> apply_decisions(const std::vector<ItemDecision>& decisions,
                                                                const Store* store,
                                                                BackupManifest& previous) {
  std::map<std::string, BackupItem*> by_id;
  for (BackupItem& item : previous.items) by_id[item.id] = &item;
  RestoreFollower restores(store, previous.items);
  std::map<std::string, std::vector<std::string>> forgotten;
  std::set<std::string> dropped;
  for (const ItemDecision& decision : decisions) {
    BackupItem* record = by_id[decision.item_id];
    if (!decision.snapshot.empty()) {
      restores.follow(decision, record);
      dropped.erase(decision.item_id);
    } else if (record && decision.is_forgotten) {
      forgotten[record->node_id].push_back(record->name);
      dropped.insert(record->id);
    } else if (record) {
      if (!record->has_vanished()) record->loss = DataLoss::kNotRestored;
      if (decision.is_declined) record->superseded_by = SupersededBy::kRestore;
    }
  }
  std::erase_if(previous.items, [&dropped](const BackupItem& item) { return dropped.contains(item.id); });
  std::ranges::move(restores.newer_copies, std::back_inserter(previous.items));
  return forgotten;
}

ItemRecords::ItemRecords(const std::vector<BackupItem>& previous) {
  for (const BackupItem& record : previous) records_.emplace(place_of(record), Leftover{record});
}

const BackupItem* ItemRecords::find(const BackupItem& item) const {
  const BackupItem* found = nullptr;
  for (auto [next, end] = records_.equal_range(place_of(item)); next != end; ++next)
    if (!found || found->has_vanished()) found = &next->second.record;
  return found;
}

std::optional<BackupItem> ItemRecords::take(const BackupItem& current, bool is_replaceable) {
  // Several records match if a disk below the path was absent for a while, or the node has joined again.
  const auto rank = [](const BackupItem& record) {
    return std::tuple(record.has_data(), record.origin.mounts.size(), !record.has_vanished(),
                      record.copy.time);
  };
  // A restore may have put another item's data under the origin of a vanished one.
  std::vector<DataOrigin> taken;
  for (auto [next, end] = records_.equal_range(place_of(current)); next != end; ++next)
    if (const BackupItem& record = next->second.record;
        !record.has_vanished() && record.origin != DataOrigin{})
      taken.push_back(record.origin);
  std::optional<BackupItem> best;
  for (auto [next, end] = records_.equal_range(place_of(current)); next != end;) {
    auto& [record, cause] = next->second;
    cause = compare_origins(record, current.origin, is_replaceable);
    if (cause == DataLoss::kNone && current.is_empty && record.has_data() && !current.is_spool)
      cause = DataLoss::kEmptied;
    if (record.has_vanished() ? !has_returned(record, current) || std::ranges::count(taken, record.origin) > 0
                              : cause != DataLoss::kNone) {
      ++next;
      continue;
    }
    if (!best || rank(record) > rank(*best)) best = std::move(record);
    next = records_.erase(next);
  }
  return best;
}

}  // namespace panal
