// The decisions that follow from the settings of backups: when a backup or a check is due. It does no I/O.
#pragma once
#include "model/backup_settings.h"
#include "recovery/storage/target.h"
#include "store/store.h"

namespace panal {

std::string generate_writer(Entropy& entropy);

// Parses rules such as "last:3,daily:7". The rule "last" has no period. "all" has no rules.
Result<std::vector<RetentionRule>> parse_keep(std::string_view text);

// Returns the cron expression.
std::string effective_schedule(const BackupSettings& settings);
Result<> check_schedule(const BackupSettings& settings);
// Returns the first scheduled time after the given one.
using NextBackup = std::function<WallTime(WallTime after)>;
NextBackup parse_backup_schedule(const BackupSettings& settings);
// Returns when the next backup is due, which may be in the past. `store` is null outside a swarm.
WallTime next_backup_time(const BackupSettings& settings, const BackupState& state, const Store* store,
                          WallTime now);
// Whether a retry keeps the copy, instead of pausing its containers up to the limit again.
bool is_recent_first_pass(const BackupCopy& copy, const BackupSettings& settings, WallTime now);
bool is_check_due(const BackupState& state, WallTime now);

}  // namespace panal
