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
  // The backups of these writers, up to these sequence numbers, also count as this swarm's.
  std::map<std::string, int64_t> inherited;
  WallTime restored_at;  // Releases before 0.15.0 inherit the backups before this time instead.
  BackupCoverage coverage;
  bool pauses_writers = false;  // of an item that has no label
  bool is_paused = false;
  // A user's request increments one of these. BackupState has those that were carried out.
  uint64_t requested_backup = 0, requested_check = 0;
  int check_percent = kDefaultCheckPercent;  // of the requested check
  uint64_t requested_removal = 0;
  BackupRemoval removal;

  bool is_active() const { return !target.url.empty() && !is_paused; }
  bool owns(const BackupSummary& backup) const {
    if (backup.writer == writer) return true;
    if (inherited.empty()) return backup.time < restored_at;
    const auto last = inherited.find(backup.writer);
    return last != inherited.end() && backup.sequence <= last->second;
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
  a.opt("Inherited", s.inherited);
  fields(a, s.coverage);
  a.opt("PauseWriters", s.pauses_writers);
  a.opt("RequestedRemoval", s.requested_removal);
  a.opt("Removal", s.removal);
}

// What a person's command has done to an item since the last backup.
struct ItemDecision {
  std::string item_id;
  bool is_forgotten = false;
  // Otherwise, this copy was restored there. Without one, a restore has left the item out.
  std::string snapshot, node_id;
  DataOrigin origin;
  // The `local` volume to which the restore has moved the previous data.
  std::string saved_as;
  DataOrigin saved_origin;
  bool is_declined = false;  // The user has chosen another copy for its place.
  // Of what was restored, in case the newest backup no longer lists that item.
  BackupKind kind = BackupKind::kLocalVolume;
  std::string name;

  bool operator==(const ItemDecision&) const = default;
};

// The next backup applies and then removes them.
struct BackupDecisions {
  static constexpr const char* kObjectId = "backup-decisions";
  std::vector<ItemDecision> items;
};

template <class A>
void fields(A& a, ItemDecision& d) {
  a("ItemID", d.item_id);
  a.opt("Forgotten", d.is_forgotten);
  a.opt("Snapshot", d.snapshot);
  a.opt("NodeID", d.node_id);
  a.opt("Origin", d.origin);
  a.opt("SavedAs", d.saved_as);
  a.opt("SavedOrigin", d.saved_origin);
  a.opt("Declined", d.is_declined);
  a.opt("Kind", d.kind);
  a.opt("Name", d.name);
}
template <class A>
void fields(A& a, BackupDecisions& d) {
  a("Items", d.items);
}

}  // namespace panal
