// Carries the record of each item from one backup to the next. It does no I/O.
//
// Every previous record is either continued by the data that it describes, or kept with its last copy, or
// dropped on purpose.
#pragma once
#include "model/backup_settings.h"
#include "recovery/node/messages.h"
#include "store/store.h"

namespace panal {

// Returns the names of the forgotten items, by node ID. `store` is null outside a swarm.
std::map<std::string, std::vector<std::string>> apply_decisions(const std::vector<ItemDecision>& decisions,
                                                                const Store* store, BackupManifest& previous);

// Several records share a place if all but one have vanished.
using ItemPlace = std::tuple<BackupKind, std::string, std::string>;
ItemPlace place_of(const BackupItem& item);

class ItemRecords {
 public:
  explicit ItemRecords(const std::vector<BackupItem>& previous);

  // Returns a record at the item's place, preferably one that has not vanished, or null.
  const BackupItem* find(const BackupItem& item) const;
  // Removes and returns the record that the current data continues.
  std::optional<BackupItem> take(const BackupItem& current, bool is_replaceable);

  struct Leftover {
    BackupItem record;
    DataLoss cause = DataLoss::kRemoved;  // as far as the data at its place shows
  };
  std::multimap<ItemPlace, Leftover>& leftovers() { return records_; }

 private:
  std::multimap<ItemPlace, Leftover> records_;
};

}  // namespace panal
