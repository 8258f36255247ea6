// Fails a cluster volume over to a replica when its primary, the node that may write to it, is lost. Each new
// primary starts an epoch with a higher number. With automatic failover, the primary runs the volume's tasks
// only while it holds a lease from the leader. A group is the volumes and services that must be on one node.
#include <algorithm>

#include "swarm/orchestrator/volumes/steps.h"
#include "swarm/volumes/failover_candidates.h"
#include "swarm/volumes/transitions.h"

namespace panal {

// An automatic failover starts when the primary's lease has expired (swarm/volumes/lease.h). It waits up to
// this much longer for a replica that is offline but newer than the others.
static constexpr Duration kNewerReplicaTimeout = 2min;

// Returns the reachable node with the newest complete snapshot, or an empty string. A node that cannot run
// the services still wins, because a planned move can follow without further loss.
static std::string choose_replica(const VolumeGroup& group, const VolumeStatus& status) {
  // If a user has requested a failover to a node, no other node is considered.
  const std::string& requested = status.volume.failover_target;
  auto candidates = find_failover_candidates(group.draft.base, status, requested);
  std::erase_if(candidates, [&](const FailoverCandidate& candidate) {
    const std::string& id = candidate.node_id;
    return (!requested.empty() && id != requested) || !group.is_ready(id) ||
           !group.observations.is_connected(id);
  });
  const auto best = std::ranges::max_element(candidates, {}, [&](const FailoverCandidate& candidate) {
    return std::pair(candidate.rank(), group.is_eligible(*group.draft.node(candidate.node_id)));
  });
  return best == candidates.end() ? "" : best->node_id;
}

// Returns an unreachable replica that is newer than the chosen one, or an empty string.
static std::string find_newer_replica(const VolumeGroup& group, const ClusterVolume& volume,
                                      const std::string& chosen) {
  for (const std::string& id : volume.replicas)
    if (const SnapshotId snapshot = group.snapshot_on(volume, id);
        snapshot > group.snapshot_on(volume, chosen) && descends_from(volume, snapshot))
      return id;
  return {};
}

// Makes the node the primary in a new epoch, and cancels any operation in progress.
static void promote(const VolumeGroup& group, ClusterVolume& volume, const VolumeStatus& status,
                    const std::string& node_id) {
  EpochStart start{.node_id = node_id,
                   .cause = EpochCause::kFailover,
                   .base = group.snapshot_on(volume, node_id),
                   .time = group.draft.now,
                   .data_time = replica_synced_at(status, node_id).value_or(WallTime{})};
  // The new epoch must exceed every epoch that a node has seen. The nodes are ahead of the store after the
  // swarm was restored from a backup.
  for (const auto& [id, report] : status.reports) start.epoch = std::max(start.epoch, report.epoch + 1);
  finish_operation(volume, "the volume has failed over", group.draft.now);
  start_epoch(volume, std::move(start));
}

// Returns what is wrong with the primary as the end of a sentence, or an empty string.
static std::string describe_primary_problem(const VolumeGroup& group, const VolumeStatus& status) {
  const ClusterVolume& volume = status.volume;
  if (!group.draft.node(volume.primary)) return "was removed from the swarm";
  if (!group.is_ready(volume.primary)) return "is down";
  // `is_lease_enforced` means that the primary is known to stop its tasks when its lease expires.
  if (volume.is_lease_enforced && group.observations.lease_remaining(volume) <= 0s)
    return "does not renew its lease";
  if (const std::string ahead = find_member_ahead_of_store(status); !ahead.empty())
    return "is outdated, because " + group.name_of(ahead) + " has seen a newer primary";
  const VolumeReport* report = group.observations.report(volume, volume.primary);
  return report && !report->error.empty() ? "cannot use it: " + report->error : "";
}

// Returns the advice for a volume whose failover is up to the user.
static std::string advise_user(const VolumeGroup& group, const VolumeStatus& status) {
  const std::string command = "panal volume failover " + status.volume.name;
  if (find_member_ahead_of_store(status).empty())
    return "wait for it, or accept the loss of its latest writes with: " + command;
  // The nodes of a restored swarm reconnect one by one, and the last one may have the newest copy.
  for (const std::string& id : member_nodes(status.volume))
    if (group.is_ready(id) && !group.observations.is_connected(id))
      return "waiting for " + group.name_of(id) + " to report its copy";
  return "promote the newest copy with: " + command;
}

// Promotes a replica if the failover may take place now, and then returns an empty string. Otherwise, it
// returns what the failover is waiting for, or what the user can do.
static std::string try_failover(const VolumeGroup& group, ClusterVolume& volume, const VolumeStatus& status) {
  const std::string replica = choose_replica(group, status);
  const bool is_requested = !volume.failover_target.empty();
  const bool is_auto = volume.options.failover == FailoverMode::kAuto;
  const bool is_removed = !group.draft.node(volume.primary);
  if (replica.empty()) {
    // A user's request is dropped, unless its target is ready and has yet to report to this leader.
    if (group.observations.is_connected(volume.failover_target) || !group.is_ready(volume.failover_target))
      volume.failover_target.clear();
    return "no complete replica is reachable";
  }

  // A replica is promoted only for a service that needs it, because the primary may return with newer data.
  // The primary must also have been removed, or be known to obey its lease.
  const bool is_needed = !group.active_services.empty() && (is_removed || volume.is_lease_enforced);
  const Duration remaining = group.observations.lease_remaining(volume);
  const bool is_renewing = group.is_ready(volume.primary) && remaining > 0s;
  // Without a user's request, a failover must be needed, and the primary must have stopped renewing its
  // lease.
  if (!is_requested && (!is_needed || is_renewing)) return advise_user(group, status);
  // The old primary may run its tasks until the lease expires, so even a requested failover waits.
  if (is_auto && remaining > 0s) return "waiting for its lease to expire";

  // `remaining` is negative once the lease has expired, so `-remaining` is the time since then.
  if (const std::string newer = find_newer_replica(group, volume, replica);
      is_auto && !is_requested && !newer.empty() && -remaining < kNewerReplicaTimeout) {
    group.wake_after(kNewerReplicaTimeout + remaining);
    return "waiting for the newer replica on " + group.name_of(newer);
  }
  promote(group, volume, status, replica);
  return {};
}

bool reconcile_failover(const VolumeGroup& group, ClusterVolume& volume) {
  if (volume.options.failover == FailoverMode::kAuto) {
    // The leader relies on the lease once the primary has asked for one. An extension, which covers a daemon
    // restart, is cleared once the primary has confirmed that it holds an ordinary lease again.
    volume.is_lease_enforced |= group.observations.last_renewal(volume).has_value();
    if (group.observations.has_extension_ended(volume)) volume.lease_extension = 0;
    group.wake_after(group.observations.lease_remaining(volume));
  }
  const VolumeStatus status = group.observations.status(volume);
  const std::string problem = describe_primary_problem(group, status);
  if (problem.empty() && volume.failover_target.empty()) return true;

  const std::string primary = group.name_of(volume.primary);
  const std::string next_step = try_failover(group, volume, status);
  if (next_step.empty()) return true;
  volume.wait_reason = "volume " + volume.name + " is on " + primary + ", which " +
                       (problem.empty() ? "is being replaced" : problem) + "; " + next_step;
  return false;
}

}  // namespace panal
