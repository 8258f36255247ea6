#include "recovery/backups/expiry_plan.h"

#include <algorithm>

#include "recovery/backups/retention.h"
#include "recovery/state/project_files.h"
#include "recovery/storage/history.h"

namespace panal {

// A clone's backup that has not ended within this time has failed.
static constexpr Duration kLongestBackup = std::chrono::days(2);

bool prevents_expiry(const BackupState& state) {
  return !state.check_error.empty() && !state.is_damage_known;
}

// Returns none while nothing may expire.
static std::vector<BackupSummary> select_expirable(std::vector<BackupSummary> backups,
                                                   const BackupState& state) {
  if (prevents_expiry(state)) return {};
  // Another writer shares the earlier backups, and may be uploading to the same repositories.
  if (find_other_writer(backups)) return {};
  std::erase_if(backups, [](const BackupSummary& backup) { return backup.is_foreign; });
  return backups;
}

Result<std::vector<std::string>> select_expired(const std::vector<BackupSummary>& backups,
                                                const BackupSettings& settings, const BackupState& state) {
  TRY(const auto rules, parse_keep(settings.keep));
  std::vector<std::string> expired = find_expired_backups(select_expirable(backups, state), rules);
  std::erase_if(expired, [&state](const std::string& id) {
    return std::ranges::count(state.spare_backups, id) > 0 ||
           std::ranges::count(state.jobs.common_backups, id, &CommonBackup::id) > 0;
  });
  return expired;
}

void hold_common_backups(const std::vector<BackupSummary>& backups, const BackupSettings& settings,
                         bool is_first_job, WallTime now, BackupJobLog& log) {
  // The original's backup may still be running at the first of these two times.
  const NextBackup schedule = parse_backup_schedule(settings);
  const WallTime until = schedule(schedule(now));
  const BackupSummary* newest = is_first_job ? find_newest_own(backups) : nullptr;
  std::erase_if(log.common_backups, [&](const CommonBackup& common) {
    return common.until <= now || (newest && newest->id == common.id);
  });
  // A later time comes from a wrong clock or an earlier schedule.
  for (CommonBackup& common : log.common_backups) common.until = std::min(common.until, until);
  if (newest) log.common_backups.push_back({newest->id, until});
}

void predict_expiry(const BackupSettings& settings, const BackupState& state, WallTime now,
                    std::vector<BackupSummary>& backups) {
  const auto rules = parse_keep(settings.keep);
  const std::vector<BackupSummary> expirable = select_expirable(backups, state);
  if (!rules || settings.is_paused || expirable.empty()) return;
  auto kept = find_kept_backups(expirable, *rules, now);
  for (const CommonBackup& common : state.jobs.common_backups)
    kept[common.id].until = std::max(kept[common.id].until, common.until);
  for (BackupSummary& backup : backups) {
    const KeptBackup& reasons = kept[backup.id];
    const WallTime until = std::max(reasons.until, now);
    if (backup.is_foreign || std::ranges::count(state.spare_backups, backup.id) > 0 ||
        until == WallTime::max())
      continue;
    if (reasons.manual_until > until) {
      backup.expires = reasons.manual_until;
      backup.expires_after_count = reasons.manual_left;
    } else if (until == now && reasons.backups_left > 0) {
      backup.expires_after_count = reasons.backups_left;
    } else {
      backup.expires = until;
    }
  }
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
  for (const BackupNode& node : manifest.nodes)
    if (const BackupItem files = find_project_files(node); files.has_copy())
      snapshots_[files.repository].insert(files.copy.snapshot);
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
                                                const std::string& writer, const BackupJobLog& jobs,
                                                WallTime now) {
  const auto is_left_over = [&](const ResticSnapshot& snapshot) {
    if (jobs.hosts.empty()) return snapshot.hostname == writer;
    return std::ranges::count(jobs.hosts, snapshot.hostname) > 0 ||
           (snapshot.hostname.starts_with(writer) && now - snapshot.time > kLongestBackup);
  };
  std::vector<std::string> unneeded;
  for (const ResticSnapshot& snapshot : snapshots)
    if (!remaining.contains(repository, snapshot) &&
        (is_left_over(snapshot) || deleted.contains(repository, snapshot)))
      unneeded.push_back(snapshot.id);
  return unneeded;
}

}  // namespace panal
