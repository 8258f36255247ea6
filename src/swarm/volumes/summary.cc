#include "swarm/volumes/summary.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "swarm/volumes/failover_candidates.h"
#include "swarm/volumes/mounts.h"

namespace panal {

// Allows for reports that are in transit, and for the clocks of two nodes.
static constexpr Duration kLagTolerance = 10s;

std::string_view name_of(ReplicaState state) {
  static constexpr std::string_view kNames[] = {"current", "lagging", "copying", "down", "unknown"};
  return kNames[static_cast<size_t>(state)];
}

std::string_view name_of(VolumeState state) {
  static constexpr std::string_view kNames[] = {"unused", "healthy",     "degraded",
                                                "moving", "unavailable", "unknown"};
  return kNames[static_cast<size_t>(state)];
}

static bool is_down(const Store& store, const std::string& node_id) {
  const Node* node = store.node(node_id);
  return !node || node->state == NodeState::kDown;
}

// Determines a replica's state from its lag, unless no node has reported or its node is down. `summary` must
// already have its interval and the primary's report.
static ReplicaSummary summarize_replica(const Store& store, const VolumeStatus& status,
                                        const VolumeSummary& summary, const std::string& node_id,
                                        WallTime now) {
  ReplicaSummary out{.node_id = node_id, .hostname = node_name(store, node_id)};
  out.synced_at = replica_synced_at(status, node_id);
  if (out.synced_at) {
    out.lag = std::max<Duration>(now - *out.synced_at, 0s);
    // A replica is at most one interval and one transfer behind, and a transfer takes less than an interval.
    out.state =
        out.lag > 2 * summary.interval + kLagTolerance ? ReplicaState::kLagging : ReplicaState::kCurrent;
  }
  if (status.reports.empty()) out.state = ReplicaState::kUnknown;
  if (is_down(store, node_id)) out.state = ReplicaState::kDown;

  // The replica's own error takes precedence over the one that the primary reports for it.
  if (const auto report = status.reports.find(node_id); report != status.reports.end())
    out.error = report->second.error;
  for (const ReplicaProgress& progress : summary.primary_report.replicas)
    if (progress.node_id == node_id && out.error.empty()) out.error = progress.error;
  return out;
}

// Returns an empty string if tasks can use the volume.
static std::string explain_unavailable(const VolumeSummary& summary) {
  if (!summary.volume.wait_reason.empty()) return summary.volume.wait_reason;
  if (summary.is_primary_down) return "its primary node " + summary.primary_hostname + " is down";
  if (!summary.primary_report.error.empty()) return summary.primary_report.error;
  return summary.volume.has_data ? "" : "it is being created on " + summary.primary_hostname;
}

static std::string explain_move(const Store& store, const VolumeSummary& summary,
                                const VolumeOperation& move) {
  std::string text = "moving to " + node_name(store, move.target);
  if (const OperationProgress& progress = summary.primary_report.operation;
      progress.id == move.id && progress.total_bytes != 0)
    text += fmt::format(": {} of {}", human_size(static_cast<double>(progress.copied_bytes)),
                        human_size(static_cast<double>(progress.total_bytes)));
  return move.error.empty() ? text : text + ": " + move.error;
}

// Returns an empty string if the volume has all its replicas, and they are current.
static std::string explain_degraded(const VolumeSummary& summary, const VolumeStatus& status) {
  const ClusterVolume& volume = summary.volume;
  if (volume.options.replicas > 0 && !status.snapshot_error.empty())
    return summary.primary_hostname + " cannot take snapshots: " + status.snapshot_error;
  if (!volume.replica_warning.empty()) return volume.replica_warning;
  if (summary.replicas.size() < volume.options.replicas)
    return fmt::format("it has {} of {} replicas", summary.replicas.size(), volume.options.replicas);
  for (const ReplicaSummary& replica : summary.replicas)
    if (replica.state != ReplicaState::kCurrent)
      return fmt::format("the replica on {} is {}{}", replica.hostname,
                         replica.state == ReplicaState::kCopying ? "not complete" : name_of(replica.state),
                         replica.error.empty() ? "" : ": " + replica.error);
  return {};
}

static std::pair<VolumeState, std::string> state_of(const Store& store, const VolumeSummary& summary,
                                                    const VolumeStatus& status) {
  const ClusterVolume& volume = summary.volume;
  if (volume.primary.empty()) return {VolumeState::kUnused, volume.wait_reason};
  if (volume.operation && volume.operation->kind == VolumeOperationKind::kMove && !summary.is_primary_down)
    return {VolumeState::kMoving, explain_move(store, summary, *volume.operation)};
  if (std::string reason = explain_unavailable(summary); !reason.empty())
    return {VolumeState::kUnavailable, std::move(reason)};
  if (!summary.has_primary_report)
    return {VolumeState::kUnknown, "this manager has no report from " + summary.primary_hostname +
                                       ", because the leader is new or does not respond"};
  std::string reason = explain_degraded(summary, status);
  const VolumeState state = reason.empty() ? VolumeState::kHealthy : VolumeState::kDegraded;
  return {state, std::move(reason)};
}

VolumeSummary summarize_volume(const Store& store, const VolumeStatus& status, WallTime now) {
  const ClusterVolume& volume = status.volume;
  VolumeSummary out{.volume = volume};
  out.primary_hostname = node_name(store, volume.primary);
  out.is_primary_down = !volume.primary.empty() && is_down(store, volume.primary);
  out.has_primary_report = status.reports.contains(volume.primary);
  if (out.has_primary_report) out.primary_report = status.reports.at(volume.primary);
  out.size_bytes = out.primary_report.size_bytes;
  // The primary lengthens the interval if transfers are slow.
  out.interval = std::max(out.primary_report.interval, volume.options.interval);
  out.warnings = out.primary_report.warnings;
  for (const auto& [node_id, report] : status.reports)
    if (has_unlisted_copy(status, node_id))
      out.warnings.push_back(fmt::format(
          "{0} reports a newer copy than the swarm knows of; if the swarm was restored from a backup, "
          "promote it with: panal volume failover {1} {0}",
          node_name(store, node_id), volume.name));
  if (const auto candidates = find_failover_candidates(store, status, /*requested_id=*/"");
      !candidates.empty())
    out.failover_node_id = candidates.front().node_id;

  for (const auto& node_id : volume.replicas)
    out.replicas.push_back(summarize_replica(store, status, out, node_id, now));
  for (const DivergedVolume& diverged : volume.diverged)
    out.diverged.push_back({diverged.node_id, node_name(store, diverged.node_id), diverged.name});
  for (const auto& id : store.indexes.services_by_volume(volume.name))
    out.services.push_back(store.service(id)->spec.name);
  std::ranges::sort(out.services);
  std::tie(out.state, out.message) = state_of(store, out, status);
  return out;
}

const ReplicaSummary* best_replica(const VolumeSummary& summary) {
  const auto best = std::ranges::find(summary.replicas, summary.failover_node_id, &ReplicaSummary::node_id);
  return best == summary.replicas.end() ? nullptr : &*best;
}

}  // namespace panal
