#include "agent/volumes/copy_report.h"

#include "agent/volumes/decisions.h"

namespace panal {

// Adds what only the primary knows, such as the state of each replica. The progress of a move is that of the
// transfer to its target.
static void add_primary_fields(const VolumeCopy& copy, VolumeReport& report) {
  report.operation = copy.volume.has_data ? copy.primary.move : copy.creation;
  report.last_pause = copy.primary.last_pause;
  report.interval = effective_interval(copy);
  report.last_backup = copy.record.last_backup;
  report.last_verified = copy.record.last_verified;
  for (const auto& [work, warning] : copy.primary.warnings) report.warnings.push_back(warning);
  for (const auto& [node_id, link] : copy.primary.links) {
    report.replicas.push_back(link->progress);
    if (!copy.move() || copy.move()->target != node_id) continue;
    report.operation.copied_bytes = link->copied_bytes;
    report.operation.total_bytes = link->total_bytes;
  }
}

// Returns true if the copy must be reported as existing although it has no directory, because one may be
// about to appear or has not been deleted yet. The leader forgets a retired node as soon as it has no copy,
// and its last report may be from before that role.
static bool may_have_data(const VolumeCopy& copy) {
  switch (copy.role()) {
    case VolumeRole::kPrimary:
      return !copy.volume.has_data;  // The volume is still being created or adopted.
    case VolumeRole::kReplica:
      return true;
    case VolumeRole::kRetired:
      return !copy.is_ready_for_role;  // The deletion has not finished.
    case VolumeRole::kNone:
      break;
  }
  // The copy has a record on disk but could not be opened, so the data may still exist.
  return !copy.error.empty() && !copy.saved_text.empty();
}

VolumeReport report_copy(const VolumeCopy& copy, VolumeHost& host) {
  VolumeReport report;
  report.volume_id = copy.id();
  report.epoch = copy.volume.epoch;
  report.has_copy = copy.has_directory || may_have_data(copy);
  // The snapshot IDs of a formerly standalone copy mean nothing to the swarm.
  const bool is_foreign = copy.record.was_standalone && copy.ownership == Ownership::kAssigned;
  if (copy.version().is_promotable && !is_foreign) {
    report.snapshot = copy.version().snapshot;
    report.snapshot_time = copy.version().time;
  }
  report.size_bytes = copy.size_bytes();
  report.is_out_of_space = copy.replica.is_out_of_space;
  report.error = copy.error;
  // These are the local volumes that keep the writes which a failover left behind. Only those that still
  // exist are reported.
  for (const std::string& name : copy.record.diverged)
    if (!copy.volume.is_removed && host.has_other_volume(name)) report.diverged.push_back(name);
  for (const KeptSnapshot& kept : copy.record.named) report.named_snapshots.push_back({kept.name, kept.time});
  if (copy.role() == VolumeRole::kPrimary) add_primary_fields(copy, report);
  if (copy.role() == VolumeRole::kReplica) report.replicas = copy.replica.progress_from_primary;
  return report;
}

std::string snapshot_error(const PoolStatus& status) {
  return status.kind == PoolStatus::Kind::kDirectories ? status.fallback_reason : "";
}

}  // namespace panal
