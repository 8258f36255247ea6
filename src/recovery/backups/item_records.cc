#include "recovery/backups/item_records.h"

#include <algorithm>

#include "recovery/state/data_loss.h"

namespace panal {

ItemPlace place_of(const BackupItem& item) {
  return {item.kind, item.name, item.is_per_node() ? item.node_id : ""};
}

static void follow_replaced_data(const ItemDecision& restore, BackupItem& replaced) {
  if (replaced.has_vanished() || replaced.origin != restore.origin || replaced.kind == BackupKind::kImage)
    return;
  if (restore.saved_origin == DataOrigin{}) {
    replaced.loss = DataLoss::kOverwritten;
    return;
  }
  replaced.name = restore.saved_as;
  replaced.origin = restore.saved_origin;
  replaced.owners.clear();
}

// A machine that has joined again has a new node ID, and its records still have the former one. Only the
// origin shows that the restore has replaced their data.
static void follow_data_of_former_nodes(const ItemDecision& restore, const BackupItem& restored,
                                        const Store* store, const std::map<ItemPlace, BackupItem*>& current) {
  if (!restored.is_per_node() || restore.origin == DataOrigin{}) return;
  for (auto next = current.lower_bound({restored.kind, restored.name, ""}); next != current.end(); ++next) {
    const auto& [kind, name, node_id] = next->first;
    if (kind != restored.kind || name != restored.name) break;
    if (node_id != restored.node_id && !(store && store->node(node_id)))
      follow_replaced_data(restore, *next->second);
  }
}

std::map<std::string, std::vector<std::string>> apply_decisions(const std::vector<ItemDecision>& decisions,
                                                                const Store* store,
                                                                BackupManifest& previous) {
  std::map<std::string, BackupItem*> by_id;
  std::map<ItemPlace, BackupItem*> current;
  for (BackupItem& item : previous.items) {
    by_id[item.id] = &item;
    if (!item.has_vanished()) current[place_of(item)] = &item;
  }
  std::map<std::string, std::vector<std::string>> forgotten;
  std::set<std::string> dropped;
  for (const ItemDecision& decision : decisions) {
    BackupItem* record = by_id[decision.item_id];
    if (!record) continue;
    if (decision.is_forgotten) {
      forgotten[record->node_id].push_back(record->name);
      dropped.insert(record->id);
    } else if (decision.snapshot.empty()) {
      if (!record->has_vanished()) record->loss = DataLoss::kNotRestored;
    } else if (decision.snapshot == record->copy.snapshot) {
      if (const auto own = current.find(place_of(*record)); own != current.end() && own->second == record)
        current.erase(own);
      record->node_id = decision.node_id;
      record->origin = decision.origin;
      record->loss = DataLoss::kNone;
      record->fully_read = {};
      for (BackupOwner& owner : record->owners) owner.has_left = false;
      dropped.erase(record->id);
      if (BackupItem* replaced = std::exchange(current[place_of(*record)], record))
        follow_replaced_data(decision, *replaced);
      follow_data_of_former_nodes(decision, *record, store, current);
    }
  }
  std::erase_if(previous.items, [&dropped](const BackupItem& item) { return dropped.contains(item.id); });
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
    if (cause == DataLoss::kNone && current.is_empty && record.has_data()) cause = DataLoss::kEmptied;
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
