// The requests and responses of the restore of a project. The JSON keys are frozen.
#pragma once
#include "model/backup_selection.h"

namespace panal::project_restore {

struct Request {
  std::string backup_id;
  WallTime before;  // See BackupSelection.
  // The names or IDs of items, or their names in the Compose file. An included one is restored although
  // others use it, and over another copy.
  std::vector<std::string> included, excluded;
};

enum class Step { kPrepare, kStop, kReplace, kStart, kCleanUp, kEnded };
inline constexpr std::array<std::string_view, 6> kStepNames = {"prepare", "stop",     "replace",
                                                               "start",   "clean-up", "ended"};
inline std::string_view name_of(Step step) { return kStepNames[static_cast<size_t>(step)]; }
inline bool from_name(std::string_view name, Step& step) { return find_enum(kStepNames, name, step); }

struct Position {
  Step step = Step::kEnded;
  bool is_undo = false;  // The steps lead to the data and the release from before the restore.

  bool operator==(const Position&) const = default;
};

// A restore that is planned, in progress or over. It has no secrets.
struct Status {
  std::string stamp;  // identifies it; empty if there is none
  std::string backup_id;
  WallTime backup_time;
  Position position;
  std::vector<VolumeRestoreResult> items;
  std::vector<std::string> release;  // the containers and services that it leads to, each with its image
  std::vector<std::string> notes;
  std::string failure;    // why it has not done all that the user has asked for
  std::string blocker;    // why the current step is being repeated
  bool can_undo = false;  // this restore, or else the one before it
  std::string data_id;    // of what it has set aside, if that has any files
};

// The data that one mount had before a restore or its undo.
struct SetAsideMount {
  std::string project, id;  // All mounts of one restore have the same ID, on all nodes.
  std::string source;       // the mount's volume or host path
  std::string saved_as;     // a `local` volume, or a host path without links
  WallTime time;
  int64_t size_bytes = 0;  // 0 until it has been measured
  bool is_partly_removed = false;
};

template <class A>
void fields(A& a, Request& r) {
  a.opt("ID", r.backup_id);
  optional_time_field(a, "Before", r.before);
  a.opt("Include", r.included);
  a.opt("Exclude", r.excluded);
}
template <class A>
void fields(A& a, Position& p) {
  a("Step", p.step);
  a("Undo", p.is_undo);
}
template <class A>
void fields(A& a, Status& s) {
  a("Stamp", s.stamp);
  a("BackupID", s.backup_id);
  optional_time_field(a, "BackupTime", s.backup_time);
  fields(a, s.position);
  a("Items", s.items);
  a("Release", s.release);
  a("Notes", s.notes);
  a("Failure", s.failure);
  a("Blocker", s.blocker);
  a.opt("CanUndo", s.can_undo);
  a.opt("DataID", s.data_id);
}
template <class A>
void fields(A& a, SetAsideMount& m) {
  a("Project", m.project);
  a("ID", m.id);
  a("Source", m.source);
  a("SavedAs", m.saved_as);
  optional_time_field(a, "Time", m.time);
  a.opt("Size", m.size_bytes);
  a.opt("PartlyRemoved", m.is_partly_removed);
}

}  // namespace panal::project_restore
