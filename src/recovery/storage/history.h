// Decisions about the list of backups at a target, which several swarms may have written. It does no I/O.
// Each list is in the order of the sequence numbers.
#pragma once
#include "base/result.h"
#include "model/backup_selection.h"
#include "model/backup_settings.h"

namespace panal {

// Returns null if all are foreign.
const BackupSummary* find_newest_own(const std::vector<BackupSummary>& backups);
// Only an ID selects a foreign backup, unless all are foreign.
Result<BackupSummary> select_backup(const std::vector<BackupSummary>& backups,
                                    const BackupSelection& selection);
// Fails if two swarms have taken turns of late, so that the newest backup may not be the wanted swarm's.
Result<> check_one_writer(const std::vector<BackupSummary>& backups);
// Returns the newest foreign backup if its swarm seems to be still writing, or null.
const BackupSummary* find_other_writer(const std::vector<BackupSummary>& backups);
// Returns BackupSummary::whole_backups.
std::set<std::string> find_whole_backups(const BackupManifest& manifest);
// Returns BackupSettings::inherited for a swarm that continues the backups of one with these settings.
std::map<std::string, int64_t> inherit_backups(const std::vector<BackupSummary>& backups,
                                               const BackupSettings& predecessor);

}  // namespace panal
