// The records of off-site backups that the API returns, and that the swarm and the backups themselves store.
// docs/internals/backups.md describes the design.
#pragma once
#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "model/backup_coverage.h"
#include "model/enum_names.h"

namespace panal {

enum class BackupKind { kClusterVolume, kLocalVolume, kBind, kImage };
inline constexpr std::array<std::string_view, 4> kBackupKindNames = {"cluster volume", "local volume",
                                                                     "bind mount", "image"};
inline std::string_view name_of(BackupKind kind) { return kBackupKindNames[static_cast<size_t>(kind)]; }
inline bool from_name(std::string_view name, BackupKind& kind) {
  return find_enum(kBackupKindNames, name, kind);
}

// Of a backup's ID, and the least that restic reports of any other snapshot's.
inline constexpr size_t kShortSnapshotIdLength = 8;

// The copy of one item in a restic repository.
struct BackupCopy {
  std::string snapshot;  // the ID or its start; empty if there is no copy
  WallTime time;         // The copy has every write before this time.
  int64_t size_bytes = 0, added_bytes = 0;
  std::string warning;                // why the copy may be inconsistent
  bool has_lost_predecessor = false;  // The repository lacked the item's previous copy.
  std::string flaw;                   // why the copy is not whole, which makes its backup partial
  bool is_first_pass = false;         // The flaw is that the containers' pause has reached its limit.
  std::string whole_backup;           // of a copy with a flaw: the last backup with a whole one, if any
};

// A service's slot, a Compose service or a standalone container that uses an item.
struct BackupOwner {
  std::string service;
  uint64_t slot = 0;      // 0 stands for all tasks of the service
  std::string container;  // "PROJECT/SERVICE", or a container's name
  bool has_left = false;  // The slot has since run on another node.

  auto operator<=>(const BackupOwner&) const = default;
};

// Distinguishes an item's data from other data under the same name. It is empty before release 0.15.0.
struct DataOrigin {
  WallTime created;   // of the volume or the directory; zero if it is unknown
  std::string inode;  // of a host path
  // The file systems of a host path: the one that it is on, and then those below it.
  std::vector<std::string> mounts;

  bool operator==(const DataOrigin&) const = default;
};

struct ParentDirectory {
  uint32_t uid = 0, gid = 0, mode = 0755;
};

// Why the backups have the last copy of an item.
enum class DataLoss {
  kNone,
  kRemoved,
  kEmptied,
  kReplaced,
  kUnmounted,
  kNodeGone,
  kUncovered,
  kNotRestored,
  kOverwritten
};
inline constexpr std::array<std::string_view, 9> kDataLossNames = {
    "",          "removed",   "emptied",      "replaced",   "unmounted",
    "node-gone", "uncovered", "not-restored", "overwritten"};
inline std::string_view name_of(DataLoss loss) { return kDataLossNames[static_cast<size_t>(loss)]; }
inline bool from_name(std::string_view name, DataLoss& loss) {
  if (!find_enum(kDataLossNames, name, loss)) loss = DataLoss::kRemoved;
  return true;
}
// Returns a predicate, such as "has become empty".
std::string_view describe(DataLoss loss);

// Why the last copy of a vanished item is kept without a report. See recovery/backups/loss_report.h.
enum class SupersededBy { kNothing, kContent, kRestore, kLabel };
inline constexpr std::array<std::string_view, 4> kSupersededByNames = {"", "content", "restore", "label"};
inline std::string_view name_of(SupersededBy cause) { return kSupersededByNames[static_cast<size_t>(cause)]; }
inline bool from_name(std::string_view name, SupersededBy& cause) {
  if (!find_enum(kSupersededByNames, name, cause)) cause = SupersededBy::kNothing;
  return true;
}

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
  std::string id;     // It stays the same from one backup to the next.
  std::vector<BackupOwner> owners;
  DataOrigin origin;
  std::string driver;            // of a volume whose data a plugin has
  bool is_file = false;          // The bind mount is no directory.
  bool is_empty = false;         // The directory has no entry.
  bool is_definition = false;    // The backup has the volume's options, but not its data.
  bool is_node_image = false;    // The image is that of one node's standalone containers.
  bool is_labeled_live = false;  // Its user accepts that files change while they are read.
  WallTime fully_read;           // when no file was last skipped as unchanged
  DataLoss loss = DataLoss::kNone;
  bool is_uncovered = false;             // A restore lists it only because a surviving node has it.
  std::string real_path;                 // set if the host path has a symbolic link
  std::vector<ParentDirectory> parents;  // of the host path, the nearest first
  bool is_anonymous = false;             // Its container has created the volume, and it has a random name.
  bool is_spool = false;                 // Its label says that the files are only passing through.
  SupersededBy superseded_by = SupersededBy::kNothing;

  // Whether several nodes can have different items of this name.
  bool is_per_node() const {
    return kind == BackupKind::kLocalVolume || kind == BackupKind::kBind || is_node_image;
  }
  bool has_vanished() const { return loss != DataLoss::kNone; }
  bool is_superseded() const { return superseded_by != SupersededBy::kNothing; }
  bool is_lost() const { return has_vanished() && !is_superseded(); }
  bool has_copy() const { return !copy.snapshot.empty(); }
  // Whether the copy has anything that could be lost.
  bool has_data() const;
  // Returns the source of a bind mount, or the directory that a volume's options bind. It is otherwise empty.
  std::string host_path() const;
  // Whether `current` is that of the data which was copied, as opposed to other data of that name.
  bool was_copied_from(const DataOrigin& current) const;
  std::string description() const { return std::string(name_of(kind)) + " " + name; }
};

// A node as a backup has found it.
struct BackupNode {
  std::string id, name;  // The ID is empty outside a swarm.
  std::string machine;   // the ID of its engine, which outlasts a swarm
  std::map<std::string, std::string> labels;
  bool is_worker = false;
  int64_t container_count = 0;
  std::string containers;  // See recovery/node/standalone.h. It has secrets.
  bool is_absent = false;  // It was down or removed.
  WallTime removed_after;  // set if it was removed
};

// Something that a backup should have, but lacks.
struct BackupGap {
  std::string node_id, node;
  bool is_node_down = false;
  std::string message;
  bool has_flawed_copy = false;  // An automatic retry would get no better one.
};

// The table of contents of one backup, which the index repository stores.
struct BackupManifest {
  // Releases before 0.15.0 refuse the second format. They would let a vanished item's last copy expire.
  static constexpr int kPlainFormat = 1, kVanishedItemsFormat = 2;
  int format = kPlainFormat;
  std::string id;  // It is known only once the manifest is stored.
  WallTime time;
  bool has_swarm = false;
  std::map<std::string, std::string> documents;  // the settings of a machine that is in no swarm
  std::vector<BackupItem> items;
  std::vector<BackupGap> gaps;         // empty if the backup is complete
  std::vector<std::string> uncovered;  // what is left out on purpose, each with the reason
  // The repositories in which a check has ever found damage. Nothing more is written to them.
  std::vector<std::string> retired_repositories;
  int64_t sequence = 0;      // See BackupSummary::sequence.
  std::string other_writer;  // It was writing to the target, too.
  std::string cluster_id;
  std::vector<BackupNode> nodes;        // also the former ones that an item refers to
  std::vector<BackupItem> definitions;  // the volumes whose data is on a device or with a plugin
  bool is_manual = false;               // These two are stored as tags. See BackupSummary.
  std::string final_backup;
};

struct BackupSummary {
  std::string id;
  WallTime time;
  bool is_complete = false;
  int64_t item_count = 0, size_bytes = 0;
  std::string writer;                           // See BackupSettings::writer.
  int64_t sequence = 0;                         // orders the backups of a target without a clock
  bool is_foreign = false, is_damaged = false;  // as far as the swarm that lists it knows
  bool has_rival = false;                       // Another swarm was writing to the target, too.
  bool is_dismissed = false;  // It is foreign, and the user has said that its writer is gone.
  std::string job;            // See BackupJobLog. Releases up to 0.19.0 write none.
  bool is_manual = false;     // A command has asked for it.
  // The previous backup, if that has the final copy of an item which this one no longer lists.
  std::string final_backup;
  std::set<std::string> whole_backups;  // See BackupCopy::whole_backup.
  // It stays until that time, or until that many more backups have been written. If it has both, the first to
  // come applies, and only manual backups count. If it has neither, it does not expire.
  WallTime expires;
  int64_t expires_after_count = 0;
};

// A backup that may be the newest one of a machine from which this one was copied.
struct CommonBackup {
  std::string id;
  WallTime until;  // The first job from this time on lets it expire.
};

// Distinguishes a swarm's own work at the target from that of a clone. See recovery/storage/job_log.h.
struct BackupJobLog {
  std::vector<std::string> ids;  // of the latest jobs, the oldest first
  int64_t first_sequence = 0;    // One of these jobs has written each of the swarm's backups from here on.
  // The host names of the jobs' locks and copies, the current one last.
  std::vector<std::string> hosts;
  bool may_have_locks = false;             // A killed restic may have left one under the current name.
  std::string former_writer;               // the name that the swarm has left to a clone
  std::vector<std::string> clone_backups;  // the clone's among those that the swarm has inherited
  int64_t dismissed_sequence = 0;          // The writers of foreign backups up to here are gone.
  std::vector<CommonBackup> common_backups;
};

// The copies in one repository that are missing, or may lack data.
struct DamagedCopies {
  std::string repository;
  std::string item;                    // its description
  std::vector<std::string> snapshots;  // their short IDs
  std::string current_item_id;         // set if the newest backup lists one of them
  bool has_vanished = false;           // No backup can copy that item again.
};

// The outcome of one attempt to back up. The lists are cut short.
struct BackupAttempt {
  WallTime started, finished;
  std::string error;  // If it is set, nothing was written.
  std::string id;
  int64_t item_count = 0, size_bytes = 0, added_bytes = 0;
  std::vector<BackupGap> gaps;
  std::vector<std::string> uncovered, warnings;
  std::vector<std::string> inconsistent;  // the warnings that no label has accepted
  bool is_target_full = false;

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
  std::vector<std::string> damaged_repositories;   // of the last check
  uint64_t served_backup = 0, served_check = 0;    // the latest requests that have been carried out
  std::vector<std::string> damaged_backups;        // the IDs of those that lack a copy
  std::vector<std::string> unpruned_repositories;  // They may have copies that no backup lists.
  std::vector<BackupItem> vanished;                // of the newest backup; the list is cut short
  std::string other_writer;                        // It has recently written to the target.
  uint64_t served_removal = 0;
  std::string removal_error;
  BackupJobLog jobs;
  std::vector<DamagedCopies> damaged_copies;  // The list is cut short.
  // A check has read all data, so expiry can go on, provided that it leaves these backups alone.
  bool is_damage_known = false;
  std::vector<std::string> spare_backups;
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
  DataOrigin origin;          // of the data on that node, once it is done
  std::string newer_data_on;  // the name of a node that has returned with the original afterwards
  std::vector<std::string> former_copies;  // the nodes that had a cluster volume, its primary first
  bool has_kept_original = false;          // The node still had the data, so nothing was downloaded.
  bool needs_successor = false;            // It is skipped until a node takes the place of its old one.

  bool has_ended() const { return step == RestoreStep::kDone || step == RestoreStep::kSkipped; }
};

// A node of the backup, and the node that takes its place.
struct FormerNode {
  BackupNode node;          // without its containers' records
  bool is_awaited = false;  // The user has said that it returns with its data.
  std::string successor_id, successor;
  bool has_labels = false;                         // The successor has got them.
  RestoreStep containers = RestoreStep::kPending;  // also their networks and ingress settings
  std::vector<std::string> messages;               // what is left for the user to do
  std::string error;

  bool lacks_containers() const {
    return containers != RestoreStep::kDone && containers != RestoreStep::kSkipped;
  }
  bool is_in_progress() const { return !successor.empty() && (!has_labels || lacks_containers()); }
};

// The restore of a whole backup. It exists until the user resumes the backups.
struct RestoreState {
  static constexpr const char* kObjectId = "restore";
  std::string backup_id;  // empty if there is no restore
  WallTime backup_time;
  bool has_swarm = false;
  std::vector<RestoreItem> items;
  std::vector<std::string> missing;  // the gaps of the backup, and what it does not cover
  std::vector<FormerNode> nodes;
  std::vector<std::string> notes;  // what else the user should know
  bool is_rehearsal = false;
  bool is_rollback = false;  // The user has chosen the backup, so it also replaces newer data.
  // The items that the user has chosen over another copy, and over the data that their node has.
  std::vector<std::string> chosen_ids, replacing_ids;

  bool is_chosen(const BackupItem& item) const;
  bool replaces_data(const BackupItem& item) const;
  // A node that has no successor does not count.
  bool has_ended() const;
};

// The response of GET /panal/backups. It has no secrets.
struct BackupStatus {
  std::string target;  // empty if backups are not set up
  std::string keep, schedule, time_zone;
  bool is_paused = false;
  WallTime next;  // when a backup is due
  BackupState state;
  RestoreState restore;
  BackupCoverage coverage;
  bool pauses_writers = false;
};

// ---- Requests

// Where backups are, and how to read them. An empty target stands for the configured one.
struct BackupLocation {
  std::string target;
  std::string credentials;  // the content of the user's file
  std::string key;
};

// Names the items to forget, or the backups to delete.
struct BackupRemoval {
  std::vector<std::string> names;
  std::string node;
  bool is_forced = false;

  bool operator==(const BackupRemoval&) const = default;
};

}  // namespace panal
