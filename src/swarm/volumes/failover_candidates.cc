#include "swarm/volumes/failover_candidates.h"

#include <algorithm>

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
    const bool acts_as_primary = is_ahead && report.interval != Duration{};
    candidates.push_back(
        {.node_id = id,
         .is_current = report.snapshot.epoch > volume.epoch || descends_from(volume, report.snapshot),
         .snapshot = report.snapshot,
         .may_have_later_writes = acts_as_primary || is_unlisted});
  }
  std::ranges::stable_sort(candidates, std::greater<>(), &FailoverCandidate::rank);
  return candidates;
}

}  // namespace panal
