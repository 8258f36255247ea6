// What the user has set up for off-site backups. It has secrets, and its keys are frozen.
#pragma once
#include "model/backups_json.h"

namespace panal {

struct BackupTarget {
  std::string url;  // as restic takes it, without a final slash; empty if there is no target
  std::map<std::string, std::string> env;
  std::string ssh_key, known_hosts;

  bool is_directory() const { return url.starts_with('/'); }
  bool is_sftp() const { return url.starts_with("sftp:"); }
  bool operator==(const BackupTarget&) const = default;
};

template <class A>
void fields(A& a, BackupTarget& target) {
  a("URL", target.url);
  a.opt("Env", target.env);
  a.opt("SSHKey", target.ssh_key);
  a.opt("KnownHosts", target.known_hosts);
}

inline constexpr const char* kDefaultKeep = "daily:7,weekly:4,monthly:6";
inline constexpr int kDefaultCheckPercent = 10;

struct BackupSettings {
  static constexpr const char* kObjectId = "backup-settings";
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

}  // namespace panal
