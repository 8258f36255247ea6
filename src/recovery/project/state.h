// The last restore of each project, as a stored object. It has secrets, and its keys are frozen.
#pragma once
#include "model/backup_settings.h"
#include "model/project_restore.h"
#include "model/stack_json.h"
#include "store/objects.h"

namespace panal::project_restore {

// The name of the project follows.
inline constexpr const char* kObjectPrefix = "project-restore.";

// What runs a project at one moment.
struct ProjectRelease {
  std::map<std::string, std::string> containers;  // BackupNode::containers, by the ID of the present node
  std::vector<RecordedSpec> services;
  uint64_t revision = 0;
  // What the services and the containers refer to.
  std::vector<ClusterNetwork> networks;
  std::vector<SecretObject> secrets, configs;
  ProjectStart at_home;     // It is set if a release of `panal deploy` describes the containers.
  RestoreHolds slot_nodes;  // They send each slot with local data to the node on which it has last run.
};

struct PlacedItem {
  BackupItem item;
  std::string node_id, node;
  std::vector<std::string> kept_paths;
  bool is_replaced = false, was_empty = false;
  std::string saved_as, reverted_as;  // what has the data from before the restore, and from before its undo
  DataOrigin origin, saved_origin;
};

struct State {
  std::string project, stamp;
  std::string writer;  // It is void in a restored swarm, which has another BackupSettings::writer.
  std::string backup_id;
  WallTime backup_time;
  Position position;
  std::vector<PlacedItem> items;
  std::vector<BackupItem> images;  // the copies that the release may need
  std::vector<PlacedItem> files;   // the copy of the files of its home's projects, if the backup has one
  ProjectRelease restored, previous;
  bool has_paused_backups = false;
  std::vector<std::string> notes;
  std::string failure, blocker;  // See Status.
  // The restore that an undo would have reverted when this one began, if any. It stays until this one has
  // succeeded.
  std::vector<State> earlier;

  bool is_active() const { return position.step != Step::kEnded; }
  bool is_undone() const { return !is_active() && position.is_undo; }
  const ProjectRelease& goal() const { return position.is_undo ? previous : restored; }
};

// A missing, void or unreadable one has ended, and has no stamp.
Result<State> read_state(const ObjectEdit& objects, const std::string& project);
// Returns the restore that an undo reverts: the last one, or its predecessor if it has left no change. It has
// no stamp if there is none.
Result<State> find_undoable(const ObjectEdit& objects, const std::string& project);
// At most one is active.
std::optional<State> find_active(const ObjectEdit& objects);
// It also pauses the backups while the restore is active, because they would save a mixture, and releases the
// project's tasks at its end.
Result<> write_state(ObjectEdit& edit, State state);

template <class A>
void fields(A& a, ProjectRelease& r) {
  a.opt("Containers", r.containers);
  a.opt("Services", r.services);
  a.opt("Revision", r.revision);
  a.opt("Networks", r.networks);
  a.opt("Secrets", r.secrets);
  a.opt("Configs", r.configs);
  a("AtHome", r.at_home);
  a.opt("SlotNodes", r.slot_nodes);
}
template <class A>
void fields(A& a, PlacedItem& i) {
  a("Item", i.item);
  a("NodeID", i.node_id);
  a("Node", i.node);
  a.opt("KeptPaths", i.kept_paths);
  a.opt("Replaced", i.is_replaced);
  a.opt("WasEmpty", i.was_empty);
  a.opt("SavedAs", i.saved_as);
  a.opt("RevertedAs", i.reverted_as);
  a.opt("Origin", i.origin);
  a.opt("SavedOrigin", i.saved_origin);
}
template <class A>
void fields(A& a, State& s) {
  a("Project", s.project);
  a("Stamp", s.stamp);
  a("Writer", s.writer);
  a("BackupID", s.backup_id);
  optional_time_field(a, "BackupTime", s.backup_time);
  fields(a, s.position);
  a("Items", s.items);
  a.opt("Images", s.images);
  a.opt("Files", s.files);
  a("Restored", s.restored);
  a("Previous", s.previous);
  a.opt("PausedBackups", s.has_paused_backups);
  a.opt("Notes", s.notes);
  a.opt("Failure", s.failure);
  a.opt("Blocker", s.blocker);
  a.opt("Earlier", s.earlier);
}

}  // namespace panal::project_restore
