// Decides which of a swarm's own backups stay, and for how long. It does no I/O. The lists have the oldest
// backup first, and the newest one's time counts as the present.
#pragma once
#include "recovery/backups/settings.h"

namespace panal {

struct ComingBackups {
  WallTime now;
  WallTime next;  // It is not before `now`, and may be off the schedule, as an overdue backup is.
  NextBackup schedule;
};

// Returns the backups that stay, by ID. Each has the earliest time at which it can expire, or WallTime::max()
// if it stays until something else changes. Only the rules that count backups depend on the schedule.
std::map<std::string, WallTime> find_kept_backups(const std::vector<BackupSummary>& backups,
                                                  const std::vector<RetentionRule>& rules,
                                                  const ComingBackups& coming);
// Returns the IDs of the others.
std::vector<std::string> find_expired_backups(const std::vector<BackupSummary>& backups,
                                              const std::vector<RetentionRule>& rules);

// Whether the previous backup, which has listed `earlier`, has the final copy of an item.
bool drops_final_copy(const std::vector<BackupItem>& earlier, const BackupManifest& manifest);
// Takes an item with the copy that the backup `previous_id` lists. Returns BackupCopy::whole_backup for its
// next copy.
std::string find_whole_backup(const BackupItem& item, const std::string& previous_id);

}  // namespace panal
