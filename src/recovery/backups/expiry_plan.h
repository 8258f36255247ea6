// Decides which backups and copies are deleted. It does no I/O. `backups` are all those at the target.
#pragma once
#include <set>

#include "model/backup_settings.h"
#include "recovery/storage/restic_output.h"

namespace panal {

// After a failed check, older backups may be the only intact ones.
bool prevents_expiry(const BackupState& state);
// These two return the IDs of backups.
Result<std::vector<std::string>> select_expired(const std::vector<BackupSummary>& backups,
                                                const BackupSettings& settings,
                                                const BackupState& state = {});
Result<std::vector<std::string>> select_for_removal(const std::vector<BackupSummary>& backups,
                                                    const BackupRemoval& removal);
// Call it when a job begins. It protects the original of a clone that has the same fingerprint, or whose
// backups have none. A clone begins with a start of the daemon, so the first job after each start keeps the
// newest backup until an original would have had time for a scheduled one.
void hold_common_backups(const std::vector<BackupSummary>& backups, const BackupSettings& settings,
                         bool is_first_job, WallTime now, BackupJobLog& log);
// Sets `expires` and `expires_after_count`.
void predict_expiry(const BackupSettings& settings, const BackupState& state, WallTime now,
                    std::vector<BackupSummary>& backups);

// The copies that some backups list.
class ListedCopies {
 public:
  void add(const BackupManifest& manifest);
  bool contains(const std::string& repository, const ResticSnapshot& snapshot) const;
  std::set<std::string> repositories() const;

 private:
  std::map<std::string, std::set<std::string>> snapshots_;  // by repository
};

// Also returns the writer's snapshots that no backup has ever listed, such as those of an interrupted one,
// but not those that a clone may be about to list.
std::vector<std::string> select_unneeded_copies(const std::string& repository,
                                                const std::vector<ResticSnapshot>& snapshots,
                                                const ListedCopies& deleted, const ListedCopies& remaining,
                                                const std::string& writer, const BackupJobLog& jobs = {},
                                                WallTime now = {});

}  // namespace panal
