// The JSON encoding of swarm/volumes/report.h. Include this header only in .cc files.
#pragma once
#include "model/cluster_volume_json.h"
#include "swarm/volumes/report.h"

namespace panal {

template <class A>
void fields(A& a, ReplicaProgress& r) {
  a("NodeID", r.node_id);
  a.opt("Snapshot", r.snapshot);
  optional_time_field(a, "SyncedAt", r.synced_at);
  a.opt("Error", r.error);
}
template <class A>
void fields(A& a, OperationProgress& p) {
  a("ID", p.id);
  a("State", p.state);
  a.opt("CopiedBytes", p.copied_bytes);
  a.opt("TotalBytes", p.total_bytes);
  a.opt("Error", p.error);
}
template <class A>
void fields(A& a, NamedSnapshot& s) {
  a("Name", s.name);
  optional_time_field(a, "Time", s.time);
  a.opt("SizeBytes", s.size_bytes);
}
template <class A>
void fields(A& a, VolumeProblem& p) {
  a("Kind", p.kind);
  a("Message", p.message);
  a.opt("Fix", p.fix);
  optional_time_field(a, "Since", p.since);
}
template <class A>
void fields(A& a, UnlistedCopy& c) {
  a("ID", c.volume_id);
  a("Name", c.name);
  a.opt("SizeBytes", c.size_bytes);
  optional_time_field(a, "Time", c.time);
  a.opt("WasPrimary", c.was_primary);
}
template <class A>
void fields(A& a, VolumeReport& r) {
  a("ID", r.volume_id);
  a.opt("Epoch", r.epoch);
  a.opt("HasCopy", r.has_copy);
  a.opt("Snapshot", r.snapshot);
  optional_time_field(a, "SnapshotTime", r.snapshot_time);
  a.opt("SizeBytes", r.size_bytes);
  a.opt("SnapshotBytes", r.snapshot_bytes);
  a.opt("OutOfSpace", r.is_out_of_space);
  a.opt("Error", r.error);
  a.opt("Diverged", r.diverged);
  a.opt("NamedSnapshots", r.named_snapshots);
  a.opt("Replicas", r.replicas);
  if (A::kReading || r.operation.id != 0) a("Operation", r.operation);
  if (A::kReading || r.last_pause != Duration{}) nanoseconds_field(a, "LastPause", r.last_pause);
  if (A::kReading || r.interval != Duration{}) nanoseconds_field(a, "Interval", r.interval);
  a.opt("Warnings", r.warnings);
  a.opt("Problems", r.problems);
  optional_time_field(a, "LastBackup", r.last_backup);
  optional_time_field(a, "LastVerified", r.last_verified);
}
template <class A>
void fields(A& a, NodeVolumeReport& r) {
  a.opt("FreeBytes", r.free_bytes);
  a.opt("TotalBytes", r.total_bytes);
  a.opt("SnapshotError", r.snapshot_error);
  a.opt("Volumes", r.volumes);
  a.opt("Unlisted", r.unlisted);
}
template <class A>
void fields(A& a, VolumeStatus& s) {
  a("Volume", s.volume);
  a.opt("Reports", s.reports);
  a.opt("SnapshotError", s.snapshot_error);
  a.opt("Namesakes", s.namesakes);
}

PANAL_JSON(extern, NodeVolumeReport)

}  // namespace panal
