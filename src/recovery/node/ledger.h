// What this node remembers for its backups after the containers or the data are gone. It is in the node's
// database.
#pragma once
#include "recovery/node/engine.h"

namespace panal {

// What the last containers of a volume or a host path have asked for.
struct LedgerEntry {
  std::string real_path;    // of an included host path; otherwise empty
  bool is_labeled = false;  // A label has included it, as opposed to the setting for all bind mounts.
  bool is_skipped = false, is_replaceable = false;
  WallTime created;  // of a volume
  bool is_excluded = false, is_spool = false;
  bool is_anonymous = false;  // The backups have covered this anonymous volume.
  bool is_large = false;      // at its last measurement that had a result

  bool was_covered() const { return !real_path.empty() || is_anonymous; }

  bool operator==(const LedgerEntry&) const = default;
};
using Ledger = std::map<std::string, LedgerEntry>;  // by the name of the item

Result<Ledger> read_ledger(Database& db);
Result<> write_ledger(Database& db, const Ledger& before, const Ledger& after);
// Records that the backups have this anonymous volume, which a restore has brought back.
Result<> record_anonymous_volume(Database& db, const Volume& volume);

// Records that a person has removed the item by name, or the last container of an anonymous volume. After a
// failure, the backups only keep its last copy.
void record_discarded(const BackupEngine& engine, BackupItem item);
// Also deletes the records that are too old or too many.
Result<std::vector<BackupItem>> list_discarded(const BackupEngine& engine);

}  // namespace panal
