// The requests that read or restore a part of a backup, and their responses. The JSON keys are frozen.
#pragma once
#include "model/backups_json.h"

namespace panal {

// Selects a backup, and in it what to restore.
struct BackupSelection {
  BackupLocation location;
  std::string id;
  WallTime before;         // Without an ID, the newest backup up to this time is selected; zero: any time.
  std::string name, node;  // of a volume or a bind mount
  std::string new_name;    // to which it is restored
  std::string path;        // of a file in it, or the pattern of a search
  std::string listen, advertise, data_path;  // for a whole swarm, as in `swarm init`
  std::string destination;                   // the node to restore on
  bool includes_group = false;               // The other items of the same owners are restored, too.
  std::vector<std::string> survivors;        // the names of the nodes that will return with their data
  bool is_rehearsal = false;
};

struct VolumeRestoreResult {
  std::string name, node;
  WallTime time;
  std::string saved_as;     // the snapshot or volume that has the previous data
  std::string warning;      // what the restored files lack
  bool is_pending = false;  // The restore of a whole backup has yet to download it.
};

struct ItemsRestoreResult {
  std::vector<VolumeRestoreResult> items;
  std::vector<std::string> notes;
};

struct BackedUpFile {
  std::string backup_id, item_id, name, node;
  std::string path;  // in the item
  bool is_directory = false;
  int64_t size_bytes = 0;
  WallTime modified;
};

struct BackedUpFiles {
  std::vector<BackedUpFile> files;
  std::vector<std::string> errors;  // of the items that were not searched
};

template <class A>
void fields(A& a, BackedUpFile& f) {
  a("BackupID", f.backup_id);
  a("ItemID", f.item_id);
  a("Name", f.name);
  a("Node", f.node);
  a("Path", f.path);
  a("Directory", f.is_directory);
  a("SizeBytes", f.size_bytes);
  optional_time_field(a, "ModifiedAt", f.modified);
}
template <class A>
void fields(A& a, BackedUpFiles& l) {
  a("Files", l.files);
  a("Errors", l.errors);
}
template <class A>
void fields(A& a, BackupSelection& s) {
  fields(a, s.location);
  a.opt("ID", s.id);
  optional_time_field(a, "Before", s.before);
  a.opt("Name", s.name);
  a.opt("Node", s.node);
  a.opt("NewName", s.new_name);
  a.opt("Path", s.path);
  a.opt("ListenAddr", s.listen);
  a.opt("AdvertiseAddr", s.advertise);
  a.opt("DataPathAddr", s.data_path);
  a.opt("ToNode", s.destination);
  a.opt("Group", s.includes_group);
  a.opt("Survivors", s.survivors);
  a.opt("Rehearsal", s.is_rehearsal);
}
template <class A>
void fields(A& a, VolumeRestoreResult& r) {
  a("Name", r.name);
  a("Node", r.node);
  optional_time_field(a, "Time", r.time);
  a("Previous", r.saved_as);
  a.opt("Warning", r.warning);
  a.opt("Pending", r.is_pending);
}
template <class A>
void fields(A& a, ItemsRestoreResult& r) {
  a("Items", r.items);
  a("Notes", r.notes);
}

}  // namespace panal
