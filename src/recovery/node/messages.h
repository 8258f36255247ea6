// What the leader asks of a node for backups and restores, and what the node replies. The JSON keys are
// frozen.
#pragma once
#include "base/text.h"
#include "model/backups_json.h"
#include "model/home_json.h"
#include "recovery/node/inventory_messages.h"
#include "recovery/state/project_files.h"
#include "recovery/storage/repository.h"
#include "swarm/spec/backup_label.h"

namespace panal {

struct Transfer {
  BackupItem item;  // An upload has the previous copy, if any.
  std::string password;
};

struct NodeRequest {
  std::string operation;  // See BackupNodes::handle().
  ServiceLabels service_labels;
  std::vector<std::string> images;  // list: the references of all services
  RollbackImages rollback_images;   // list
  BackupTarget target;
  std::string writer;
  std::vector<Transfer> transfers;  // A download has one, or the cluster volumes of a group.
  BackupCoverage coverage;
  bool pauses_writers = false;  // See BackupSettings.
  // list: the node's items in the previous backup, and the names of those that a person has forgotten.
  std::vector<BackupItem> known;
  std::vector<std::string> forgotten;
  // download: data that the copy was taken from stays as it is, and so do these paths below a bind mount.
  bool keeps_original = false;
  std::vector<std::string> nested_paths;
  bool is_covered = false;  // download: another item has brought the files already
  // download: nothing has kept containers away from an unfinished earlier one.
  // list: a person waits, so the reply has the mounts' sizes.
  bool is_manual = false;
  // containers: their records, and the volumes and host paths that have their data on this node.
  std::string containers;
  std::vector<std::string> restored;
  bool is_rehearsal = false;
  bool replaces_data = false;  // download: a bind mount's present files are set aside, as a volume's are
  bool skips_damaged_files = false;  // download: the others are restored
  // file: its path in the item, and the host path to which it goes unless it returns in place.
  std::string file_path, file_destination;
  // The operations of project_steps.h. The stamp ends the names of the data that is set aside.
  std::string project, stamp;
  std::string saved_as;  // as the exchange has reported it
  // The projects whose home the node is or becomes. With containers, the transfer is the copy of their files.
  // Those stay out of `nested_paths`, which are host paths then, and of these, whose data has not returned.
  HomeReleases releases;
  std::vector<std::string> awaited_paths;

  RepositoryAccess access(const Transfer& transfer) const {
    return {target, transfer.item.repository, transfer.password, writer};
  }
};

// An upload has one reply for each transfer, and the other operations have one in all.
struct NodeReply {
  NodeInventory inventory;
  uint64_t index = 0;
  BackupCopy copy;
  std::string error;
  std::string saved_as;     // download: the snapshot or volume that has the previous data
  std::string warning;      // what the uploaded or restored files lack
  DataOrigin origin;        // download: of the data that the item now has
  DataOrigin saved_origin;  // download: of `saved_as`, if that is a `local` volume
  bool has_kept_original = false;
  bool is_target_full = false;                         // upload: the cause of the error
  std::vector<std::string> notes;                      // containers: what did not return or start, and why
  std::vector<std::string> damaged_files, kept_paths;  // download: relative to the item
  std::string placed_at;                               // file: its host path, unless it has returned in place
  // The volumes and host paths that the containers outside a project mount, and the running ones among those.
  std::vector<std::string> shared_mounts, busy_mounts;
  std::map<std::string, std::string>
      writers;             // those running containers, by the real paths that they can write to
  bool was_empty = false;  // `saved_as` has no files.
};
// Makes a text from a node fit for the swarm's state.
inline std::string limit_node_text(const std::string& text) {
  constexpr size_t kMaxNodeTextBytes = 1000;
  return to_utf8(text.substr(0, kMaxNodeTextBytes));
}

using SendReply = std::function<Task<Result<>>(NodeReply)>;

template <class A>
void fields(A& a, Transfer& t) {
  a("Item", t.item);
  a("Password", t.password);
}
template <class A>
void fields(A& a, NodeRequest& r) {
  a("Operation", r.operation);
  a.opt("ServiceLabels", r.service_labels);
  a.opt("Images", r.images);
  a.opt("RollbackImages", r.rollback_images);
  a("Target", r.target);
  a.opt("Writer", r.writer);
  a.opt("Transfers", r.transfers);
  fields(a, r.coverage);
  a.opt("PauseWriters", r.pauses_writers);
  a.opt("Known", r.known);
  a.opt("Forgotten", r.forgotten);
  a.opt("KeepOriginal", r.keeps_original);
  a.opt("NestedPaths", r.nested_paths);
  a.opt("Covered", r.is_covered);
  a.opt("Manual", r.is_manual);
  a.opt("Containers", r.containers);
  a.opt("Restored", r.restored);
  a.opt("Rehearsal", r.is_rehearsal);
  a.opt("ReplaceData", r.replaces_data);
  a.opt("SkipDamagedFiles", r.skips_damaged_files);
  a.opt("FilePath", r.file_path);
  a.opt("FileDestination", r.file_destination);
  a.opt("Project", r.project);
  a.opt("Stamp", r.stamp);
  a.opt("SavedAs", r.saved_as);
  a.opt("Releases", r.releases);
  a.opt("AwaitedPaths", r.awaited_paths);
}
template <class A>
void fields(A& a, NodeReply& r) {
  fields(a, r.inventory);
  a.opt("Index", r.index);
  a("Copy", r.copy);
  a.opt("Error", r.error);
  a.opt("SavedAs", r.saved_as);
  a.opt("Warning", r.warning);
  a.opt("Origin", r.origin);
  a.opt("SavedOrigin", r.saved_origin);
  a.opt("KeptOriginal", r.has_kept_original);
  a.opt("TargetFull", r.is_target_full);
  a.opt("Notes", r.notes);
  a.opt("DamagedFiles", r.damaged_files);
  a.opt("KeptPaths", r.kept_paths);
  a.opt("PlacedAt", r.placed_at);
  a.opt("SharedMounts", r.shared_mounts);
  a.opt("BusyMounts", r.busy_mounts);
  a.opt("Writers", r.writers);
  a.opt("WasEmpty", r.was_empty);
}

}  // namespace panal
