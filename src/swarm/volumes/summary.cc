#include "swarm/volumes/summary.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "model/status_texts.h"
#include "swarm/volumes/failover_candidates.h"
#include "swarm/volumes/mounts.h"
#include "swarm/volumes/options.h"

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

// Returns the volumes that must fail over together with this one.
static std::vector<const ClusterVolume*> find_siblings(const Store& store, const ClusterVolume& volume) {
  std::vector<const ClusterVolume*> siblings;
  for (const std::string& id : find_shared_volumes(store, volume).volume_ids)
    if (const ClusterVolume* other = store.volume(id);
        id != volume.meta.id && other->has_data && other->primary == volume.primary)
      siblings.push_back(other);
  return siblings;
}

// Returns a sibling of which the node has no replica, or null.
static const ClusterVolume* find_missing_sibling(const std::vector<const ClusterVolume*>& siblings,
                                                 const std::string& node_id) {
  for (const ClusterVolume* sibling : siblings)
    if (role_of(*sibling, node_id) != VolumeRole::kReplica) return sibling;
  return nullptr;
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

// Adds what the nodes have reported to the defects, the hints and the warnings.
static void add_reported(const Store& store, const VolumeStatus& status, VolumeSummary& summary) {
  const auto add = [&](VolumeProblem problem) {
    summary.warnings.push_back(problem.message);
    summary.defects.push_back(
        {VolumeDefect::Kind::kReported, problem.message, status.volume.primary, problem});
  };
  for (const VolumeProblem& problem : summary.primary_report.problems) add(problem);
  for (const std::string& warning : summary.primary_report.warnings) {
    if (std::ranges::count(summary.warnings, warning) > 0) continue;
    if (const auto kind = derive_volume_problem_kind(warning))
      add({.kind = *kind, .message = warning});
    else
      summary.hints.push_back(warning);
  }
  for (const auto& [node_id, report] : status.reports) {
    if (!has_unlisted_copy(status, node_id)) continue;
    const std::string node = node_name(store, node_id);
    const std::string cause = node + " reports a newer copy than the swarm knows of";
    summary.defects.push_back({VolumeDefect::Kind::kUnlistedCopy, cause, node_id});
    summary.warnings.push_back(fmt::format(
        "{}; if the swarm was restored from a backup, promote it with: panal volume failover {} {}", cause,
        status.volume.name, node));
  }
  for (const auto& [node_id, copy] : status.namesakes)
    if (status.volume.has_data)
      summary.hints.push_back(fmt::format(
          "{} has the data of an earlier volume of this name ({}) in its volume {}",
          node_name(store, node_id), human_size(static_cast<double>(copy.size_bytes)), copy.name));
}

// Names the copy for which the volume's creation is waiting.
static void add_awaited_copy(const Store& store, const VolumeStatus& status, VolumeSummary& summary) {
  if (status.volume.has_data || status.volume.operation) return;
  if (const std::string id = find_newest_namesake(status.volume, status.namesakes); !id.empty())
    summary.defects.push_back(
        {VolumeDefect::Kind::kUnlistedCopy, node_name(store, id) + " has its data", id});
}

static void add_replica_defects(const VolumeStatus& status, VolumeSummary& summary) {
  const ClusterVolume& volume = summary.volume;
  const auto add_too_few = [&](std::string cause, std::string node_id = {}) {
    summary.defects.push_back({VolumeDefect::Kind::kTooFewReplicas, std::move(cause), std::move(node_id)});
  };
  if (volume.options.replicas > 0 && !status.snapshot_error.empty())
    add_too_few(summary.primary_hostname + " cannot take snapshots: " + status.snapshot_error,
                volume.primary);
  else if (!volume.replica_warning.empty())
    add_too_few(volume.replica_warning);
  else if (summary.replicas.size() < volume.options.replicas)
    add_too_few(fmt::format("it has {} of {} replicas", summary.replicas.size(), volume.options.replicas));
  for (const ReplicaSummary& replica : summary.replicas) {
    // With a low max-lag, a replica can be stale before it counts as lagging.
    const bool is_stale = std::ranges::count(volume.stale_replicas, replica.node_id) > 0;
    if (replica.state == ReplicaState::kCurrent && !is_stale) continue;
    const ReplicaState state =
        replica.state == ReplicaState::kCurrent ? ReplicaState::kLagging : replica.state;
    summary.defects.push_back(
        {VolumeDefect::Kind::kReplicaBehind,
         fmt::format("the replica on {} is {}{}{}", replica.hostname,
                     state == ReplicaState::kCopying ? "not complete" : name_of(state),
                     is_stale && replica.synced_at ? ", and too old for an automatic failover" : "",
                     replica.error.empty() ? "" : ": " + replica.error),
         replica.node_id});
  }
}

static void add_group_defects(const std::vector<const ClusterVolume*>& siblings, VolumeSummary& summary) {
  const ClusterVolume& volume = summary.volume;
  const auto is_partial = [&](const std::string& id) {
    return find_missing_sibling(siblings, id) != nullptr;
  };
  if (!volume.replicas.empty() && std::ranges::all_of(volume.replicas, is_partial))
    summary.defects.push_back({VolumeDefect::Kind::kSplitGroup,
                               fmt::format("{} has no replica of volume {}, which must fail over with it",
                                           summary.replicas.front().hostname,
                                           find_missing_sibling(siblings, volume.replicas.front())->name),
                               volume.replicas.front()});
  for (const ClusterVolume* sibling : siblings)
    if (std::string text =
            describe_group_mismatch(volume.name, volume.options, sibling->name, sibling->options);
        !text.empty() && volume.name < sibling->name)
      summary.hints.push_back(std::move(text));
}

static std::pair<VolumeState, std::string> state_of(const Store& store, const VolumeSummary& summary) {
  const ClusterVolume& volume = summary.volume;
  if (volume.primary.empty() && volume.wait_reason.empty()) return {VolumeState::kUnused, ""};
  if (volume.operation && volume.operation->kind == VolumeOperationKind::kMove && !summary.is_primary_down)
    return {VolumeState::kMoving, explain_move(store, summary, *volume.operation)};
  if (std::string reason = explain_unavailable(summary); !reason.empty())
    return {VolumeState::kUnavailable, std::move(reason)};
  if (!summary.has_primary_report)
    return {VolumeState::kUnknown, "this manager has no report from " + summary.primary_hostname +
                                       ", because the leader is new or does not respond"};
  if (summary.defects.empty()) return {VolumeState::kHealthy, ""};
  return {VolumeState::kDegraded, summary.defects.front().cause};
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
  const auto siblings = find_siblings(store, volume);
  for (const FailoverCandidate& candidate : find_failover_candidates(store, status, /*requested_id=*/"")) {
    if (role_of(volume, candidate.node_id) == VolumeRole::kReplica &&
        find_missing_sibling(siblings, candidate.node_id))
      continue;
    out.failover_node_id = candidate.node_id;
    out.failover_loses_since = failover_loses_since(status, candidate.node_id);
    break;
  }

  for (const auto& node_id : volume.replicas)
    out.replicas.push_back(summarize_replica(store, status, out, node_id, now));
  for (const DivergedVolume& diverged : volume.diverged)
    out.diverged.push_back({diverged.node_id, node_name(store, diverged.node_id), diverged.name});
  for (const auto& id : store.indexes.services_by_volume(volume.name))
    out.services.push_back(store.service(id)->spec.name);
  std::ranges::sort(out.services);

  // The last report of a primary that is down is out of date, and its replicas cannot catch up.
  if (!out.is_primary_down) add_reported(store, status, out);
  add_awaited_copy(store, status, out);
  if (volume.has_data && out.has_primary_report && !volume.operation && explain_unavailable(out).empty()) {
    add_replica_defects(status, out);
    add_group_defects(siblings, out);
  }
  out.warnings.insert(out.warnings.end(), out.hints.begin(), out.hints.end());
  std::tie(out.state, out.message) = state_of(store, out);
  return out;
}

const ReplicaSummary* best_replica(const VolumeSummary& summary) {
  const auto best = std::ranges::find(summary.replicas, summary.failover_node_id, &ReplicaSummary::node_id);
  return best == summary.replicas.end() ? nullptr : &*best;
}

}  // namespace panal
