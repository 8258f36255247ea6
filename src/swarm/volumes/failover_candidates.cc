#include "swarm/volumes/failover_candidates.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "swarm/volumes/mounts.h"

namespace panal {

// Unlike member_nodes(), this excludes retired nodes.
static bool is_primary_or_replica(VolumeRole role) {
  return role == VolumeRole::kPrimary || role == VolumeRole::kReplica;
}

// The stored primary may have missed the newer epoch, so replicas count, too. They need a complete snapshot,
// because a failover must have a copy to promote.
std::string find_member_ahead_of_store(const VolumeStatus& status) {
  for (const auto& [id, report] : status.reports) {
    const VolumeRole role = role_of(status.volume, id);
    if (report.epoch > status.volume.epoch && is_primary_or_replica(role) &&
        (role == VolumeRole::kPrimary || report.snapshot.is_set()))
      return id;
  }
  return {};
}

bool has_unlisted_copy(const VolumeStatus& status, const std::string& node_id) {
  const auto report = status.reports.find(node_id);
  return report != status.reports.end() && report->second.epoch > status.volume.epoch &&
         report->second.snapshot.is_set() && !is_primary_or_replica(role_of(status.volume, node_id));
}

std::string find_newest_namesake(const ClusterVolume& volume, std::map<std::string, UnlistedCopy> namesakes) {
  std::erase_if(namesakes, [&](const auto& entry) { return entry.second.name != volume.name; });
  const auto newest = std::ranges::max_element(namesakes, {}, [](const auto& entry) {
    return std::pair(entry.second.time, entry.second.was_primary);
  });
  return newest == namesakes.end() ? "" : newest->first;
}

std::vector<FailoverCandidate> find_failover_candidates(const Store& store, const VolumeStatus& status,
                                                        const std::string& requested_id) {
  const ClusterVolume& volume = status.volume;
  const bool is_store_outdated = !find_member_ahead_of_store(status).empty();
  std::vector<FailoverCandidate> candidates;
  for (const auto& [id, report] : status.reports) {
    const Node* node = store.node(id);
    if (!node || node->state != NodeState::kReady || !report.snapshot.is_set()) continue;
    const VolumeRole role = role_of(volume, id);
    const bool is_ahead = report.epoch > volume.epoch;
    const bool is_unlisted = has_unlisted_copy(status, id) && (is_store_outdated || id == requested_id);
    // A candidate is a replica, or the stored primary if it knows a newer epoch. A node that the store does
    // not list qualifies with a newer copy only if a member also reports a newer epoch, or the user named it.
    if (role != VolumeRole::kReplica && !(role == VolumeRole::kPrimary && is_ahead) && !is_unlisted) continue;
    // Only a primary reports an interval. A node that the store does not list has no role to report.
    const bool acts_as_primary = report.interval != Duration{};
    // A former primary that has yet to learn of its successor may give up its data when it does.
    if (acts_as_primary && report.epoch < volume.epoch) continue;
    candidates.push_back(
        {.node_id = id,
         .is_current = report.snapshot.epoch > volume.epoch || descends_from(volume, report.snapshot),
         .snapshot = report.snapshot,
         .may_have_later_writes = (acts_as_primary && is_ahead) || is_unlisted});
  }
  std::ranges::stable_sort(candidates, std::greater<>(), &FailoverCandidate::rank);
  return candidates;
}

std::vector<GroupCandidate> find_group_candidates(const Store& store,
                                                  const std::vector<VolumeStatus>& statuses,
                                                  const std::string& requested_id) {
  std::map<std::string, GroupCandidate> by_node;
  for (const VolumeStatus& status : statuses)
    for (const FailoverCandidate& candidate : find_failover_candidates(store, status, requested_id)) {
      by_node[candidate.node_id].node_id = candidate.node_id;
      by_node[candidate.node_id].ranks.push_back(candidate.rank());
    }
  std::vector<GroupCandidate> candidates;
  for (auto& [id, candidate] : by_node)
    if (candidate.ranks.size() == statuses.size()) candidates.push_back(std::move(candidate));
  std::ranges::stable_sort(candidates, std::greater<>(), &GroupCandidate::ranks);
  return candidates;
}

// Returns what a user can do if no running node has a complete replica.
static std::string describe_last_resort(const Store& store, const ClusterVolume& volume) {
  std::vector<std::string> stopped;
  for (const std::string& id : member_nodes(volume))
    if (const Node* node = store.node(id);
        node && node->state != NodeState::kReady && is_primary_or_replica(role_of(volume, id)))
      stopped.push_back(node_name(store, id));
  std::string text =
      stopped.empty() ? "to go on" : "start " + join(stopped, " or ") + "; if the data is lost";
  text += fmt::format(
      ", remove its services (after \"panal stack export\" if you lack their file), "
      "run \"panal volume rm --force {}\", and then ",
      volume.name);
  // A machine that was removed from the swarm keeps its copy.
  if (!store.node(volume.primary))
    text += fmt::format("\"panal volume adopt {}\" if its machine has joined again, or ", volume.name);
  return text + fmt::format(R"("panal backup restore --volume {0}" or "panal volume restore -i FILE {0}", )"
                            "and deploy the services again",
                            volume.name);
}

std::string explain_no_candidate(const Store& store, const std::vector<VolumeStatus>& statuses) {
  for (const VolumeStatus& status : statuses)
    for (const FailoverCandidate& candidate : find_failover_candidates(store, status, /*requested_id=*/""))
      for (const VolumeStatus& other : statuses)
        if (std::ranges::count(find_failover_candidates(store, other, /*requested_id=*/""), candidate.node_id,
                               &FailoverCandidate::node_id) == 0)
          return fmt::format(
              "{0} has a complete replica of volume {1} but not of volume {2}, which must fail over with it: "
              "wait "
              "for a node that has both, or remove volume {2} from its service and run: panal volume "
              "failover {1}",
              node_name(store, candidate.node_id), status.volume.name, other.volume.name);
  return "no complete replica is reachable: " + describe_last_resort(store, statuses.front().volume);
}

std::string describe_recovery(const Store& store, const ClusterVolume& volume) {
  const auto is_ready = [&](const std::string& id) {
    return store.node(id) && store.node(id)->state == NodeState::kReady;
  };
  if (std::ranges::none_of(volume.replicas, is_ready)) return describe_last_resort(store, volume);
  return "to use a replica instead, run: panal volume failover " + volume.name;
}

const VolumeProblem* find_stale_primary(const VolumeStatus& status) {
  const auto report = status.reports.find(status.volume.primary);
  if (report == status.reports.end() || report->second.error.empty()) return nullptr;
  return find_problem(report->second, "stale");
}

std::optional<WallTime> failover_loses_since(const VolumeStatus& status, const std::string& node_id) {
  const auto report = status.reports.find(node_id);
  // After a restore of the swarm, the node may be the actual primary. Only a primary reports an interval.
  const bool is_actual_primary = report != status.reports.end() &&
                                 report->second.epoch > status.volume.epoch &&
                                 report->second.interval != Duration{};
  if (is_actual_primary || find_stale_primary(status)) return std::nullopt;
  return replica_synced_at(status, node_id);
}

Promotion judge_promotion(const VolumeStatus& status) {
  const EpochStart* start = find_epoch(status.volume, status.volume.epoch);
  if (!start || start->cause != EpochCause::kFailover) return Promotion::kConfirmed;
  const auto report = status.reports.find(status.volume.primary);
  if (report == status.reports.end() || report->second.epoch < start->epoch) return Promotion::kUnconfirmed;
  if (report->second.snapshot >= start->base) return Promotion::kConfirmed;
  return report->second.error.empty() ? Promotion::kUnconfirmed : Promotion::kLost;
}

}  // namespace panal
