// Decides which of a swarm's own backups stay, and for how long. It does no I/O. The lists have the oldest
// backup first, and the newest one's time counts as the present.
#pragma once
#include "recovery/backups/settings.h"

namespace panal {

// A backup stays while any of these reasons holds. Backups may be taken at any time, so none assumes a
// schedule.
struct KeptBackup {
  WallTime until;            // WallTime::max() if it stays until something else changes
  int64_t backups_left = 0;  // until that many more have been written
  WallTime manual_until;     // unless `manual_left` more manual ones are written earlier
  int64_t manual_left = 0;
};

// Returns the backups that stay, by ID.
std::map<std::string, KeptBackup> find_kept_backups(const std::vector<BackupSummary>& backups,
                                                    const std::vector<RetentionRule>& rules,
                                                    WallTime present);
// Returns the IDs of the others.
std::vector<std::string> find_expired_backups(const std::vector<BackupSummary>& backups,
                                              const std::vector<RetentionRule>& rules);

// Whether the previous backup, which has listed `earlier`, has the final copy of an item.
bool drops_final_copy(const std::vector<BackupItem>& earlier, const BackupManifest& manifest);
// Takes an item with the copy that the backup `previous_id` lists. Returns BackupCopy::whole_backup for its
// next copy.
std::string find_whole_backup(const BackupItem& item, const std::string& previous_id);

}  // namespace panal
