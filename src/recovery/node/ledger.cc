#include "recovery/node/ledger.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/backups_json.h"

namespace panal {

static constexpr const char* kLedgerRow = "backup-item";
static constexpr const char* kDiscardedRow = "backup-discarded";
static constexpr size_t kMaxDiscardedRows = 2000;
static constexpr Duration kDiscardedRowLifetime = std::chrono::days(90);

template <class A>
void fields(A& a, LedgerEntry& entry) {
  a.opt("RealPath", entry.real_path);
  a.opt("Labeled", entry.is_labeled);
  a.opt("Skipped", entry.is_skipped);
  a.opt("Replaceable", entry.is_replaceable);
  optional_time_field(a, "CreatedAt", entry.created);
  a.opt("Excluded", entry.is_excluded);
  a.opt("Spool", entry.is_spool);
  a.opt("Anonymous", entry.is_anonymous);
  a.opt("Large", entry.is_large);
}

// The previous backup supplies the path of a damaged row again.
Result<Ledger> read_ledger(Database& db) {
  TRY(const auto rows, db.list(kLedgerRow));
  Ledger ledger;
  for (const auto& [name, text] : rows)
    if (auto entry = decode_json<LedgerEntry>(text)) ledger[name] = std::move(*entry);
  return ledger;
}

Result<> write_ledger(Database& db, const Ledger& before, const Ledger& after) {
  for (const auto& [name, entry] : before)
    if (!after.contains(name)) TRYV(db.erase(kLedgerRow, name));
  for (const auto& [name, entry] : after)
    if (!before.contains(name) || before.at(name) != entry)
      TRYV(db.put(kLedgerRow, name, encode_json(entry)));
  return {};
}

Result<> record_anonymous_volume(Database& db, const Volume& volume) {
  return db.put(kLedgerRow, volume.name,
                encode_json(LedgerEntry{.created = volume.created, .is_anonymous = true}));
}

void record_discarded(const BackupEngine& engine, BackupItem item) {
  const bool has_backups = engine.restic.files.exists(engine.restic.cache_dir);
  if (!has_backups) return;
  item.copy.time = engine.restic.loop.wall_now();
  (void)engine.db.put_for_removal(
      kDiscardedRow, fmt::format("{} {}", rfc3339_nano(item.copy.time), item.name), encode_json(item));
}

Result<std::vector<BackupItem>> list_discarded(const BackupEngine& engine) {
  TRY(auto rows, engine.db.list(kDiscardedRow));
  std::ranges::sort(rows, std::greater());
  std::vector<BackupItem> items;
  for (const auto& [id, text] : rows) {
    auto item = decode_json<BackupItem>(text);
    if (item && items.size() < kMaxDiscardedRows &&
        !has_elapsed(engine.restic.loop.wall_now(), item->copy.time, kDiscardedRowLifetime))
      items.push_back(std::move(*item));
    else
      TRYV(engine.db.erase(kDiscardedRow, id));
  }
  return items;
}

}  // namespace panal
