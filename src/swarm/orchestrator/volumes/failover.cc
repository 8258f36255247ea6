// Fails a cluster volume over to a replica when its primary, the node that may write to it, is lost. Each new
// primary starts an epoch with a higher number. With automatic failover, the primary runs the volume's tasks
// only while it holds a lease from the leader. A group is the volumes and services that must be on one node.
#include <fmt/core.h>

#include <algorithm>

#include "swarm/orchestrator/volumes/group.h"
#include "swarm/volumes/failover_candidates.h"
#include "swarm/volumes/transitions.h"

namespace panal {

// An automatic failover starts when the primary's lease has expired (swarm/volumes/lease.h). It waits up to
// this much longer for a replica that is offline but newer than the others.
static constexpr Duration kNewerReplicaTimeout = 2min;

// The default of the option max-lag.
static constexpr int kMaxLagIntervals = 10;
// Allows for reports that are in transit, and for the clocks of two nodes.
static constexpr Duration kMaxLagTolerance = 10s;
// A primary that has just started gets this long to bring its replicas up to date.
static constexpr Duration kCatchUpTime = 30s;

namespace {

// The volumes of a group that have one primary. They fail over to one node in one write, or not at all.
struct FailoverSet {
  std::vector<ClusterVolume*> volumes;
  std::vector<VolumeStatus> statuses;  // in the same order
  std::string requested;               // the node that a user has asked for, if any
};

}  // namespace

// Records the replicas that are too old for an automatic failover. The lag counts up to the primary's last
// renewal, because it writes nothing while it is down. The record outlasts a power cut of all nodes, after
// which no report distinguishes an idle volume from a replica that has missed writes.
static void update_stale_replicas(const VolumeGroup& group, ClusterVolume& volume,
                                  const VolumeStatus& status) {
  std::erase_if(volume.stale_replicas, [&](const std::string& id) {
    return volume.options.failover != FailoverMode::kAuto || role_of(volume, id) != VolumeRole::kReplica;
  });
  const auto period = group.observations.renewal_period(volume);
  const VolumeReport* primary = group.observations.report(volume, volume.primary);
  if (!period || !primary || volume.options.failover != FailoverMode::kAuto) return;
  const Duration limit = volume.options.max_lag != Duration{}
                             ? volume.options.max_lag
                             : kMaxLagIntervals * std::max(volume.options.interval, primary->interval);
  for (const std::string& id : volume.replicas) {
    const auto synced_at = replica_synced_at(status, id);
    // Nothing is known of a replica that has been down since before this leader and the primary started.
    const Duration lag = synced_at ? group.draft.now - period->time_since_end - *synced_at : period->length;
    if (lag <= limit + kMaxLagTolerance) {
      if (synced_at) std::erase(volume.stale_replicas, id);
    } else if (period->length >= kCatchUpTime && std::ranges::count(volume.stale_replicas, id) == 0) {
      volume.stale_replicas.push_back(id);
    }
  }
}

// Returns the reachable node with the newest complete snapshots, or an empty string. A node that cannot run
// the services still wins, because a planned move can follow without further loss.
static std::string choose_replica(const VolumeGroup& group, const FailoverSet& set) {
  auto candidates = find_group_candidates(group.draft.base, set.statuses, set.requested);
  // If a user has requested a failover to a node, no other node is considered.
  std::erase_if(candidates, [&](const GroupCandidate& candidate) {
    return (!set.requested.empty() && candidate.node_id != set.requested) ||
           !group.observations.is_connected(candidate.node_id);
  });
  const auto best = std::ranges::max_element(candidates, {}, [&](const GroupCandidate& candidate) {
    return std::pair(candidate.ranks, group.is_eligible(*group.draft.node(candidate.node_id)));
  });
  return best == candidates.end() ? "" : best->node_id;
}

// Returns an unreachable replica that is newer than the chosen one, or an empty string.
static std::string find_newer_replica(const VolumeGroup& group, const ClusterVolume& volume,
                                      const std::string& chosen) {
  for (const std::string& id : volume.replicas)
    if (const SnapshotId snapshot = group.snapshot_on(volume, id);
        !group.observations.is_connected(id) && snapshot > group.snapshot_on(volume, chosen) &&
        descends_from(volume, snapshot))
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
  if (group.is_lost(volume.primary)) return "is down";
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
  if (find_stale_primary(status)) return "promote the newest copy with: " + command;
  if (!group.draft.node(status.volume.primary))
    return "accept the loss of its latest writes with: " + command;
  if (find_member_ahead_of_store(status).empty())
    return "wait for it, or accept the loss of its latest writes with: " + command;
  // The nodes of a restored swarm reconnect one by one, and the last one may have the newest copy.
  for (const std::string& id : member_nodes(status.volume))
    if (!group.is_lost(id) && !group.observations.is_connected(id))
      return "waiting for " + group.name_of(id) + " to report its copy";
  return "promote the newest copy with: " + command;
}

static std::string explain_old_replica(const VolumeGroup& group, const VolumeStatus& status,
                                       const std::string& replica) {
  return fmt::format("the replica of volume {} on {} is too old for an automatic failover; {}",
                     status.volume.name, group.name_of(replica), advise_user(group, status));
}

// Returns why the leader must not promote the volume's replica without a user's request, or an empty string.
static std::string explain_need_for_user(const VolumeGroup& group, const VolumeStatus& status,
                                         const std::string& replica) {
  const ClusterVolume& volume = status.volume;
  // A replica is promoted only for a service that needs it, because the primary may return with newer data.
  if (group.active_services.empty()) return advise_user(group, status);
  // A replica from before an earlier failover lacks all later writes, and is about to set its data aside.
  const SnapshotId snapshot = group.snapshot_on(volume, replica);
  if (snapshot.epoch < volume.epoch && !descends_from(volume, snapshot))
    return explain_old_replica(group, status, replica);
  if (!group.draft.node(volume.primary)) return {};  // A user has removed it by force.
  // The primary must be known to obey its lease, and have stopped renewing it.
  const bool is_renewing = !group.is_lost(volume.primary) && group.observations.lease_remaining(volume) > 0s;
  if (!volume.is_lease_enforced || is_renewing) return advise_user(group, status);
  if (std::ranges::count(volume.stale_replicas, replica) > 0)
    return explain_old_replica(group, status, replica);
  // The failover would give up writes, and the services would still be down.
  if (!group.is_eligible(*group.draft.node(replica)) && !choose_primary(group))
    return "no other node can run its services; " + advise_user(group, status);
  return {};
}

// Returns what the failover of a volume with a lease is still waiting for, or an empty string.
static std::string explain_lease_wait(const VolumeGroup& group, const ClusterVolume& volume,
                                      const std::string& replica) {
  if (volume.options.failover != FailoverMode::kAuto) return {};
  // The old primary may run its tasks until the lease expires, so even a requested failover waits.
  const Duration remaining = group.observations.lease_remaining(volume);
  if (remaining > 0s) return "waiting for its lease to expire";
  // `remaining` is negative once the lease has expired, so `-remaining` is the time since then.
  const std::string newer = find_newer_replica(group, volume, replica);
  if (!volume.failover_target.empty() || newer.empty() || -remaining >= kNewerReplicaTimeout) return {};
  group.wake_after(kNewerReplicaTimeout + remaining);
  return "waiting for the newer replica on " + group.name_of(newer);
}

// Promotes the replicas on one node if the failover may take place now, and then returns an empty string.
// Otherwise, it returns what the failover is waiting for, or what the user can do.
static std::string try_failover(const VolumeGroup& group, const FailoverSet& set) {
  const std::string replica = choose_replica(group, set);
  if (replica.empty()) {
    // A user's request is dropped, unless its target is up and has yet to report to this leader.
    if (group.observations.is_connected(set.requested) || group.is_lost(set.requested))
      for (ClusterVolume* volume : set.volumes) volume->failover_target.clear();
    return explain_no_candidate(group.draft.base, set.statuses);
  }

  // A request may predate a member of the set. It must be committed for each, because it ends the renewals.
  bool is_committed = true;
  for (ClusterVolume* volume : set.volumes)
    is_committed &= std::exchange(volume->failover_target, set.requested) == set.requested;
  if (!is_committed) return "waiting for the other volumes of its services";
  for (const VolumeStatus& status : set.statuses)
    if (std::string reason = set.requested.empty() ? explain_need_for_user(group, status, replica) : "";
        !reason.empty())
      return reason;
  for (const ClusterVolume* volume : set.volumes)
    if (std::string reason = explain_lease_wait(group, *volume, replica); !reason.empty()) return reason;
  for (size_t i = 0; i < set.volumes.size(); ++i) promote(group, *set.volumes[i], set.statuses[i], replica);
  return {};
}

static void follow_lease(const VolumeGroup& group, ClusterVolume& volume) {
  if (volume.options.failover != FailoverMode::kAuto) return;
  // The leader relies on the lease once the primary has asked for one. An extension, which covers a daemon
  // restart, is cleared once the primary has confirmed that it holds an ordinary lease again.
  volume.is_lease_enforced |= group.observations.last_renewal(volume).has_value();
  if (group.observations.has_extension_ended(volume)) volume.lease_extension = 0;
  group.wake_after(group.observations.lease_remaining(volume));
}

// Returns whether the volumes have a working primary, after a failover if necessary.
static bool reconcile_primary(const VolumeGroup& group, const FailoverSet& set) {
  std::string name = set.volumes.front()->name;
  std::string problem;
  for (const VolumeStatus& status : set.statuses) {
    problem = describe_primary_problem(group, status);
    if (problem.empty()) continue;
    name = status.volume.name;
    break;
  }
  if (problem.empty() && set.requested.empty()) return true;

  const std::string primary = set.volumes.front()->primary;
  const std::string next_step = try_failover(group, set);
  if (next_step.empty()) return true;
  const std::string place = group.draft.node(primary) ? group.name_of(primary) + ", which" : "a node that";
  for (ClusterVolume* volume : set.volumes)
    volume->wait_reason = fmt::format("volume {} is on {} {}; {}", name, place,
                                      problem.empty() ? "is being replaced" : problem, next_step);
  return false;
}

std::vector<ClusterVolume*> reconcile_failover(VolumeGroup& group) {
  std::map<std::string, FailoverSet> by_primary;
  for (ClusterVolume& volume : group.volumes) {
    if (!volume.has_data) continue;
    follow_lease(group, volume);
    FailoverSet& set = by_primary[volume.primary];
    set.volumes.push_back(&volume);
    VolumeStatus& status = set.statuses.emplace_back(group.observations.status(volume));
    update_stale_replicas(group, volume, status);
    status.volume.stale_replicas = volume.stale_replicas;
    if (set.requested.empty()) set.requested = volume.failover_target;
  }
  std::vector<ClusterVolume*> working;
  for (const auto& [primary, set] : by_primary)
    if (reconcile_primary(group, set)) working.insert(working.end(), set.volumes.begin(), set.volumes.end());
  return working;
}

}  // namespace panal
