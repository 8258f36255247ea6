// The records of off-site backups that the API returns, and that the swarm and the backups themselves store.
// docs/internals/backups.md describes the design.
#pragma once
#include <array>
#include <map>
#include <string>
#include <vector>

#include "base/time.h"
#include "model/enum_names.h"

namespace panal {

enum class BackupKind { kClusterVolume, kLocalVolume, kBind, kImage };
inline constexpr std::array<std::string_view, 4> kBackupKindNames = {"cluster volume", "local volume",
                                                                     "bind mount", "image"};
inline std::string_view name_of(BackupKind kind) { return kBackupKindNames[static_cast<size_t>(kind)]; }
inline bool from_name(std::string_view name, BackupKind& kind) {
  return find_enum(kBackupKindNames, name, kind);
}

// The copy of one item in a restic repository.
struct BackupCopy {
  std::string snapshot;  // the ID or its start; empty if there is no copy
  WallTime time;         // The copy has every write before this time.
  int64_t size_bytes = 0, added_bytes = 0;
  std::string warning;  // why the copy may be inconsistent
};

// A volume, a bind mount or an image in a backup.
struct BackupItem {
  BackupKind kind = BackupKind::kLocalVolume;
  std::string name;                                    // of a volume, or a host path or an image reference
  std::string node_id, node;                           // where it was read; the ID is empty outside a swarm
  std::map<std::string, std::string> labels, options;  // of a volume
  std::string image_id, image_tag;
  bool is_in_use = false;  // by a running container
  std::string repository;
  BackupCopy copy;
  std::string error;  // why `copy` is older than the backup, or missing

  // Whether several nodes can have different items of this name.
  bool is_per_node() const { return kind == BackupKind::kLocalVolume || kind == BackupKind::kBind; }
  std::string description() const { return std::string(name_of(kind)) + " " + name; }
};

// Something that a backup should have, but lacks.
struct BackupGap {
  std::string node_id, node;
  bool is_node_down = false;
  std::string message;
};

// The table of contents of one backup, which the index repository stores.
struct BackupManifest {
  int format = 1;
  std::string id;  // It is known only once the manifest is stored.
  WallTime time;
  bool has_swarm = false;
  std::map<std::string, std::string> documents;  // the settings of a machine that is in no swarm
  std::vector<BackupItem> items;
  std::vector<BackupGap> gaps;         // empty if the backup is complete
  std::vector<std::string> uncovered;  // what is left out on purpose, each with the reason
  // The repositories in which a check has ever found damage. Nothing more is written to them.
  std::vector<std::string> retired_repositories;
};

struct BackupSummary {
  std::string id;
  WallTime time;
  bool is_complete = false;
  int64_t item_count = 0, size_bytes = 0;
  std::string writer;  // See BackupSettings::writer.
};

// The outcome of one attempt to back up. The lists are cut short.
struct BackupAttempt {
  WallTime started, finished;
  std::string error;  // If it is set, nothing was written.
  std::string id;
  int64_t item_count = 0, size_bytes = 0, added_bytes = 0;
  std::vector<BackupGap> gaps;
  std::vector<std::string> uncovered, warnings;

  bool is_complete() const { return !id.empty() && gaps.empty(); }
  const char* result() const { return is_complete() ? "complete" : error.empty() ? "partial" : "failed"; }
};

// What the leader has done at the current target.
struct BackupState {
  static constexpr const char* kObjectId = "backup-state";
  std::string target;
  std::string activity;  // empty if nothing runs
  BackupAttempt last;
  uint64_t failures = 0;  // consecutive attempts that were not complete
  WallTime last_written, last_complete, last_check;
  std::string check_error, expiry_error;
  std::vector<std::string> damaged_repositories;  // of the last check
  uint64_t served_backup = 0, served_check = 0;   // the latest requests that have been carried out
};

enum class RestoreStep { kPending, kRunning, kWaiting, kFailed, kDone, kSkipped };
inline constexpr std::array<std::string_view, 6> kRestoreStepNames = {"pending", "running", "waiting",
                                                                      "failed",  "done",    "skipped"};
inline std::string_view name_of(RestoreStep step) { return kRestoreStepNames[static_cast<size_t>(step)]; }
inline bool from_name(std::string_view name, RestoreStep& step) {
  return find_enum(kRestoreStepNames, name, step);
}

struct RestoreItem {
  BackupItem item;
  RestoreStep step = RestoreStep::kPending;
  std::string node_id, node;  // where it is restored
  std::string message;

  bool has_ended() const { return step == RestoreStep::kDone || step == RestoreStep::kSkipped; }
};

// The restore of a whole backup. It exists until the user resumes the backups.
struct RestoreState {
  static constexpr const char* kObjectId = "restore";
  std::string backup_id;  // empty if there is no restore
  WallTime backup_time;
  bool has_swarm = false;
  std::vector<RestoreItem> items;
  std::vector<std::string> missing;  // the gaps of the backup, and what it does not cover
};

// The response of GET /panal/backups. It has no secrets.
struct BackupStatus {
  std::string target;  // empty if backups are not set up
  std::string keep, schedule, time_zone;
  bool is_paused = false;
  WallTime next;  // when a backup is due
  BackupState state;
  RestoreState restore;
};

// ---- Requests

// Where backups are, and how to read them. An empty target stands for the configured one.
struct BackupLocation {
  std::string target;
  std::string credentials;  // the content of the user's file
  std::string key;
};

// Empty fields keep their values.
struct BackupSetup {
  BackupLocation location;  // without a key
  std::string keep, schedule, time_zone;
};

struct BackupSetupResult {
  std::string key;  // only for the first target
  std::vector<std::string> warnings;
};

// Selects a backup, and in it what to restore.
struct BackupSelection {
  BackupLocation location;
  std::string id;
  WallTime before;         // Without an ID, the newest backup up to this time is selected; zero: any time.
  std::string name, node;  // of a volume or a bind mount
  std::string new_name;    // to which it is restored
  std::string path;        // of a file in it
  std::string listen, advertise, data_path;  // for a whole swarm, as in `swarm init`
};

struct VolumeRestoreResult {
  std::string name, node;
  WallTime time;
  std::string saved_as;  // the snapshot or volume that has the previous data
  std::string warning;   // what the restored files lack
};

}  // namespace panal
