#include "recovery/backups/expiry_plan.h"

#include <algorithm>

#include "recovery/backups/settings.h"
#include "recovery/storage/history.h"

namespace panal {

static constexpr Duration kPredecessorGrace = std::chrono::days(35);

Result<std::vector<std::string>> select_expired(const std::vector<BackupSummary>& backups,
                                                const BackupSettings& settings) {
  TRY(const auto rules, parse_keep(settings.keep));
  // A swarm that still writes has its own rules for the backups that this one has inherited.
  const BackupSummary* other = find_other_writer(backups);
  std::vector<BackupSummary> own = backups;
  std::erase_if(own, [&](const BackupSummary& backup) {
    return backup.is_foreign || (other && backup.writer != settings.writer);
  });
  std::vector<std::string> expired = find_expired_backups(own, rules);
  // The original may still run, and its last backup has the records that its next one continues.
  std::map<std::string, const BackupSummary*> last;
  for (const BackupSummary& backup : own) last[backup.writer] = &backup;
  for (const auto& [writer, backup] : last)
    if (own.back().time - backup->time < kPredecessorGrace) std::erase(expired, backup->id);
  return expired;
}

Result<std::vector<std::string>> select_for_removal(const std::vector<BackupSummary>& backups,
                                                    const BackupRemoval& removal) {
  const BackupSummary* newest = find_newest_own(backups);
  std::set<std::string> ids;
  for (const std::string& name : removal.names) {
    if (name.empty()) return fail(Code::kInvalid, "the ID of a backup is empty");
    TRY(const BackupSummary backup, select_backup(backups, {.id = name}));
    if (backup.is_foreign && !removal.is_forced)
      return fail(Code::kConflict, "backup " + name + " belongs to another swarm: --force deletes it anyway");
    if (newest && newest->id == backup.id && !removal.is_forced)
      return fail(
          Code::kConflict,
          "backup " + name + " is the newest, and has the last copy of each item: --force deletes it anyway");
    ids.insert(backup.id);
  }
  return std::vector(ids.begin(), ids.end());
}

void ListedCopies::add(const BackupManifest& manifest) {
  for (const BackupItem& item : manifest.items)
    if (item.has_copy()) snapshots_[item.repository].insert(item.copy.snapshot);
}

// restic 0.14 reports only the start of a new snapshot's ID.
bool ListedCopies::contains(const std::string& repository, const ResticSnapshot& snapshot) const {
  const auto ids = snapshots_.find(repository);
  return ids != snapshots_.end() && std::ranges::any_of(ids->second, [&snapshot](const std::string& id) {
           return snapshot.id.starts_with(id);
         });
}

std::set<std::string> ListedCopies::repositories() const {
  std::set<std::string> names;
  for (const auto& [name, ids] : snapshots_) names.insert(name);
  return names;
}

std::vector<std::string> select_unneeded_copies(const std::string& repository,
                                                const std::vector<ResticSnapshot>& snapshots,
                                                const ListedCopies& deleted, const ListedCopies& remaining,
                                                const std::string& writer) {
  std::vector<std::string> unneeded;
  for (const ResticSnapshot& snapshot : snapshots)
    if (!remaining.contains(repository, snapshot) &&
        (snapshot.hostname == writer || deleted.contains(repository, snapshot)))
      unneeded.push_back(snapshot.id);
  return unneeded;
}

}  // namespace panal
