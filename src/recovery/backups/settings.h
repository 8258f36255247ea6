// The decisions that follow from the settings of backups: when a backup is due, and which backups have
// expired. It does no I/O.
#pragma once
#include "model/backup_settings.h"
#include "recovery/storage/target.h"
#include "store/store.h"

namespace panal {

std::string generate_writer(Entropy& entropy);

// Parses rules such as "last:3,daily:7". The rule "last" has no period. "all" has no rules.
Result<std::vector<RetentionRule>> parse_keep(std::string_view text);
// Returns the IDs of the expired backups. `backups` are the swarm's own, oldest first.
std::vector<std::string> find_expired_backups(const std::vector<BackupSummary>& backups,
                                              const std::vector<RetentionRule>& rules);

// Returns the cron expression.
std::string effective_schedule(const BackupSettings& settings);
Result<> check_schedule(const BackupSettings& settings);
// Returns when the next backup is due, which may be in the past. `store` is null outside a swarm.
WallTime next_backup_time(const BackupSettings& settings, const BackupState& state, const Store* store,
                          WallTime now);
bool is_check_due(const BackupState& state, WallTime now);

}  // namespace panal
