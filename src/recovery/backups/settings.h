// What the user has set up for backups, and the decisions that follow from it: when a backup is due, and
// which backups have expired. It does no I/O.
#pragma once
#include "model/backups_json.h"
#include "recovery/storage/target.h"
#include "store/store.h"

namespace panal {

inline constexpr const char* kDefaultKeep = "daily:7,weekly:4,monthly:6";
inline constexpr int kDefaultCheckPercent = 10;

struct BackupSettings {
  static constexpr const char* kDocument = "backup-settings";
  BackupTarget target;
  std::string key;  // It outlives the target.
  std::string keep = kDefaultKeep;
  std::string schedule, time_zone;  // An empty schedule follows from `keep`.
  // Identifies this swarm's backups. A restored swarm has a new one, because the original may still run.
  std::string writer;
  WallTime restored_at;  // The backups before this time also count as this swarm's.
  bool is_paused = false;
  // A user's request increments one of these. BackupState has those that were carried out.
  uint64_t requested_backup = 0, requested_check = 0;
  int check_percent = kDefaultCheckPercent;  // of the requested check

  bool is_active() const { return !target.url.empty() && !is_paused; }
  bool owns(const BackupSummary& backup) const {
    return backup.writer == writer || backup.time < restored_at;
  }
};

template <class A>
void fields(A& a, BackupSettings& s) {
  a("Target", s.target);
  a("Key", s.key);
  a("Keep", s.keep);
  a.opt("Schedule", s.schedule);
  a.opt("TimeZone", s.time_zone);
  a("Writer", s.writer);
  optional_time_field(a, "RestoredAt", s.restored_at);
  a.opt("Paused", s.is_paused);
  a.opt("RequestedBackup", s.requested_backup);
  a.opt("RequestedCheck", s.requested_check);
  a("CheckPercent", s.check_percent);
}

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
