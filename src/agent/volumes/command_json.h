// The JSON encoding of a forwarded command and its output. Include this header only in .cc files.
#pragma once
#include <array>

#include "agent/volumes/operations.h"
#include "model/enum_names.h"
#include "swarm/volumes/report_json.h"

namespace panal {

inline constexpr std::array<std::string_view, 14> kVolumeCommandNames = {
    "snapshot",     "list-snapshots",   "remove-snapshot",       "backup",
    "verify",       "restore-snapshot", "restore-local",         "restore-backup",
    "export-local", "snapshot-group",   "remove-group-snapshot", "restore-group",
    "list-backups", "restore-stored"};
inline std::string_view name_of(VolumeCommand::Kind kind) {
  return kVolumeCommandNames[static_cast<size_t>(kind)];
}
inline bool from_name(std::string_view name, VolumeCommand::Kind& kind) {
  return find_enum(kVolumeCommandNames, name, kind);
}

template <class A>
void fields(A& a, VolumeCommand& c) {
  a("Kind", c.kind);
  a("Volume", c.volume);
  a.opt("Name", c.name);
  a.opt("SkipHooks", c.skips_hooks);
  a.opt("TrustPrimary", c.trusts_primary);
  a.opt("ForReplica", c.is_for_replica);
}
template <class A>
void fields(A& a, ReplicaCheck& c) {
  a("NodeID", c.node_id);
  a.opt("RepairedFiles", c.repaired_files);
  a.opt("RepairedPrimaryFiles", c.repaired_primary_files);
  a.opt("Error", c.error);
}
template <class A>
void fields(A& a, BackupInfo& b) {
  a("File", b.file);
  a.opt("SwarmID", b.swarm_id);
  a.opt("VolumeID", b.volume_id);
  a.opt("VolumeName", b.volume_name);
  optional_time_field(a, "Time", b.time);
  a.opt("Own", b.is_own);
}
template <class A>
void fields(A& a, CommandOutput& o) {
  a.opt("Snapshots", o.snapshots);
  a.opt("Checks", o.checks);
  a.opt("Backups", o.backups);
  a.opt("SavedAs", o.saved_as);
  a.opt("Companions", o.companions);
}

}  // namespace panal
