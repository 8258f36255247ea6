// The stored JSON encoding of model/cluster_volume.h. Include this header only in .cc files.
#pragma once
#include "model/cluster_json.h"
#include "model/cluster_volume.h"

namespace panal {

// A duration in nanoseconds.
template <class A>
void nanoseconds_field(A& a, std::string_view key, Duration& duration) {
  int64_t nanoseconds = duration.count();
  a(key, nanoseconds);
  if constexpr (A::kReading) duration = Duration(nanoseconds);
}

template <class A>
void fields(A& a, SnapshotId& s) {
  a.opt("Epoch", s.epoch);
  a.opt("Number", s.number);
}
template <class A>
void fields(A& a, RetentionRule& r) {
  a("Name", r.name);
  nanoseconds_field(a, "Period", r.period);
  a("Count", r.count);
}
template <class A>
void fields(A& a, VolumeOptions& o) {
  a("Replicas", o.replicas);
  nanoseconds_field(a, "Interval", o.interval);
  a("Failover", o.failover);
  nanoseconds_field(a, "MaxPause", o.max_pause);
  a.opt("Keep", o.keep);
  a.opt("BackupDirectory", o.backup_directory);
  a.opt("BackupKeep", o.backup_keep);
  a.opt("SizeBytes", o.size_bytes);
  int64_t max_lag = o.max_lag.count();
  a.opt("MaxLag", max_lag);
  if constexpr (A::kReading) o.max_lag = Duration(max_lag);
}
template <class A>
void fields(A& a, EpochStart& e) {
  a("Epoch", e.epoch);
  a("NodeID", e.node_id);
  a("Cause", e.cause);
  a.opt("Base", e.base);
  optional_time_field(a, "Time", e.time);
  optional_time_field(a, "DataTime", e.data_time);
}
template <class A>
void fields(A& a, VolumeOperation& o) {
  a("ID", o.id);
  a("Kind", o.kind);
  a("Phase", o.phase);
  a.opt("Target", o.target);
  a.opt("Requested", o.is_requested);
  optional_time_field(a, "StartedAt", o.started);
  a.opt("CopiedBytes", o.copied_bytes);
  a.opt("TotalBytes", o.total_bytes);
  a.opt("Error", o.error);
}
template <class A>
void fields(A& a, VolumeOperationResult& r) {
  a("ID", r.id);
  a("Kind", r.kind);
  a.opt("Target", r.target);
  a.opt("Error", r.error);
  optional_time_field(a, "Time", r.time);
}
template <class A>
void fields(A& a, VolumeNodeFailure& f) {
  a("NodeID", f.node_id);
  a("Error", f.error);
  a("Count", f.count);
  time_field(a, "Time", f.time);
}
template <class A>
void fields(A& a, DivergedVolume& d) {
  a("NodeID", d.node_id);
  a("Name", d.name);
}
template <class A>
void fields(A& a, SnapshotHooks& h) {
  a("ServiceID", h.service_id);
  a.opt("Pre", h.pre);
  a.opt("Post", h.post);
}
template <class A>
void fields(A& a, VolumeRemoval& r) {
  a("Name", r.name);
  time_field(a, "Time", r.time);
}
template <class A>
void fields(A& a, ReplacedVolumeOptions& r) {
  a.opt("Service", r.service);
  a.opt("Declared", r.declared);
  a.opt("Actual", r.actual);
}
template <class A>
void fields(A& a, ClusterVolume& v) {
  a("Meta", v.meta);
  a("Name", v.name);
  a.opt("Labels", v.labels);
  a.opt("DriverOptions", v.driver_options);
  a("Options", v.options);
  a.opt("ReplacedOptions", v.replaced_options);
  a.opt("Hooks", v.hooks);
  a.opt("Primary", v.primary);
  a.opt("Epoch", v.epoch);
  a.opt("HasData", v.has_data);
  a.opt("History", v.history);
  a.opt("Replicas", v.replicas);
  a.opt("Retired", v.retired);
  a.opt("StaleReplicas", v.stale_replicas);
  a.opt("Removal", v.removal);
  a.opt("Removed", v.is_removed);
  a.opt("Operation", v.operation);
  a.opt("OperationCount", v.operation_count);
  // The key is not written until an operation has finished.
  if (A::kReading || v.last_result.id != 0) a("LastResult", v.last_result);
  a.opt("FailoverTarget", v.failover_target);
  a.opt("Diverged", v.diverged);
  a.opt("Failures", v.failures);
  a.opt("WaitReason", v.wait_reason);
  a.opt("ReplicaWarning", v.replica_warning);
  a.opt("LeaseEnforced", v.is_lease_enforced);
  a.opt("LeaseExtension", v.lease_extension);
}

PANAL_JSON(extern, ClusterVolume)

}  // namespace panal
