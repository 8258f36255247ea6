// Decides which nodes a failover can promote. The leader, `volume failover` and `panal doctor` all use this
// order. After a swarm is restored from an old backup, the nodes may know a newer epoch than the store, and
// the newest data may then be on a node that the store does not list as a replica.
//
// The epoch increases with each new primary. The members of a volume are its primary and its replicas.
#pragma once
#include "store/store.h"
#include "swarm/volumes/report.h"

namespace panal {

// Returns the primary or a complete replica that has seen a newer epoch than the store, or an empty string.
// The leader then starts no task until a failover skips past that epoch.
std::string find_member_ahead_of_store(const VolumeStatus& status);

// Whether the node is not a member of the volume, but claims to have a complete copy from a newer epoch.
bool has_unlisted_copy(const VolumeStatus& status, const std::string& node_id);

struct FailoverCandidate {
  std::string node_id;
  bool is_current = false;  // A snapshot from an abandoned epoch is the last resort.
  SnapshotId snapshot = {};
  bool may_have_later_writes = false;  // It may be the actual primary of an epoch that the store has missed.

  auto rank() const { return std::tuple(is_current, snapshot, may_have_later_writes); }
};

// Returns the ready nodes with a complete copy, best first. The stored primary is among them only if it has
// seen a newer epoch than the store. The node ID breaks ties, so that the volumes of a group end up on the
// same node. Any node can claim an unlisted copy, so such a copy counts only if a member confirms that the
// store is outdated, or if a user has chosen that node as `requested_id`.
std::vector<FailoverCandidate> find_failover_candidates(const Store& store, const VolumeStatus& status,
                                                        const std::string& requested_id);

}  // namespace panal
