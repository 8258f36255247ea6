#include "agent/volumes/copy_report.h"

#include "agent/volumes/groups.h"
#include "agent/volumes/lineage_check.h"

namespace panal {

static std::vector<VolumeProblem> problems_of(const VolumeContext& context, const VolumeCopy& copy,
                                              const PoolStatus& pool) {
  std::vector<VolumeProblem> problems;
  std::string newer_replica = copy.error.empty() ? "" : copy.newer_replica;
  for (const auto& [node_id, link] : copy.primary.links)
    if (link->is_ahead) newer_replica = node_id;
  if (!newer_replica.empty()) problems.push_back(stale_primary_problem(context, copy, newer_replica));
  if (!copy.record.damage.empty()) problems.push_back({"damage", copy.record.damage});
  if (pool.is_full)
    problems.push_back({"full",
                        "the disk of its primary is full, so writes fail; \"panal system df -v\" there "
                        "shows what uses the space"});
  for (const auto& [kind, problem] : copy.primary.problems) problems.push_back(problem);
  return problems;
}

// Adds what only the primary knows, such as the state of each replica. The progress of a move is that of the
// transfer to its target.
static void add_primary_fields(const VolumeCopy& copy, VolumeReport& report) {
  report.operation = copy.volume.has_data ? copy.primary.move : copy.creation;
  report.last_pause = copy.primary.last_pause;
  report.snapshot_bytes = copy.primary.snapshot_bytes;
  report.last_backup = copy.record.last_backup;
  report.last_verified = copy.record.last_verified;
  for (const VolumeProblem& problem : report.problems) report.warnings.push_back(problem.message);
  if (!copy.primary.backup_hint.empty()) report.warnings.push_back(copy.primary.backup_hint);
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

VolumeReport report_copy(const VolumeContext& context, const CopyPtr& shared_copy, const PoolStatus& pool) {
  const VolumeCopy& copy = *shared_copy;
  VolumeReport report;
  report.volume_id = copy.id();
  report.epoch = copy.volume.epoch;
  report.has_copy = copy.has_directory || may_have_data(copy);
  // The snapshot IDs of a formerly standalone copy mean nothing to the swarm.
  const bool is_foreign = copy.record.was_standalone && copy.ownership == Ownership::kAssigned;
  const DataVersion version =
      copy.record.primary_epoch == 0 ? common_version(context.copies, copy) : copy.version();
  // A primary that a failover has replaced may give up its data, so it is no replica until it is demoted.
  const bool awaits_demotion = copy.is_deposed() && !copy.is_sealed();
  if (version.is_promotable && !is_foreign && !awaits_demotion) {
    report.snapshot = version.snapshot;
    report.snapshot_time = version.time;
  }
  report.size_bytes = copy.size_bytes();
  report.is_out_of_space = copy.replica.is_out_of_space;
  report.error = copy.error;
  // These are the local volumes that keep the writes which a failover left behind. Only those that still
  // exist are reported.
  for (const std::string& name : copy.record.diverged)
    if (!copy.volume.is_removed && context.host.has_other_volume(name)) report.diverged.push_back(name);
  for (const KeptSnapshot& kept : copy.record.named) report.named_snapshots.push_back({kept.name, kept.time});
  if (copy.role() == VolumeRole::kPrimary) {
    report.interval = group_interval(find_group(context.copies, shared_copy, Members::kProtected));
    report.problems = problems_of(context, copy, pool);
    add_primary_fields(copy, report);
  }
  if (copy.role() == VolumeRole::kReplica) report.replicas = copy.replica.progress_from_primary;
  return report;
}

std::optional<UnlistedCopy> report_unlisted(const VolumeCopy& copy) {
  const bool is_complete =
      copy.has_directory && (copy.record.primary_epoch != 0 || copy.version().is_promotable);
  if (copy.ownership == Ownership::kAssigned || copy.volume.is_removed || !is_complete) return std::nullopt;
  return UnlistedCopy{copy.id(), copy.volume.name, copy.size_bytes(),
                      std::max(copy.version().time, copy.volume.meta.created),
                      copy.record.primary_epoch != 0};
}

std::string snapshot_error(const PoolStatus& status) {
  return status.kind == PoolStatus::Kind::kDirectories ? status.fallback_reason : "";
}

}  // namespace panal
