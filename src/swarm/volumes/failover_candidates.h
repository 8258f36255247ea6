// Decides which nodes a failover can promote. The leader, `volume failover` and `panal doctor` all use this
// order. After a swarm is restored from an old backup, the nodes may know a newer epoch than the store, and
// the newest data may then be on a node that the store does not list as a replica.
#pragma once
#include "store/store.h"
#include "swarm/volumes/report.h"

namespace panal {

// Returns the primary or a complete replica that has seen a newer epoch than the store, or an empty string.
// The leader then starts no task until a failover skips past that epoch.
std::string find_member_ahead_of_store(const VolumeStatus& status);

// Whether the node is not a member of the volume, but claims to have a complete copy from a newer epoch.
bool has_unlisted_copy(const VolumeStatus& status, const std::string& node_id);

// Returns the node with the newest of the `namesakes` that have the volume's exact name, or an empty string.
std::string find_newest_namesake(const ClusterVolume& volume, std::map<std::string, UnlistedCopy> namesakes);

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

// A node that has a complete copy of each volume that must fail over with the others.
struct GroupCandidate {
  std::string node_id;
  std::vector<decltype(FailoverCandidate().rank())> ranks;  // one for each volume
};
// Returns those nodes, best first. Copies on different nodes would be from different instants, which an
// application cannot recover from.
std::vector<GroupCandidate> find_group_candidates(const Store& store,
                                                  const std::vector<VolumeStatus>& statuses,
                                                  const std::string& requested_id);
// Returns why no node can take over these volumes, and what a user can do.
std::string explain_no_candidate(const Store& store, const std::vector<VolumeStatus>& statuses);
// Returns the way out for a volume whose primary cannot be used, as a clause that ends with a command.
std::string describe_recovery(const Store& store, const ClusterVolume& volume);

// Returns the primary's finding that its own data is older than a replica's, or null.
const VolumeProblem* find_stale_primary(const VolumeStatus& status);
// Returns the time from which writes are missing after a failover to the node. Returns nullopt if the
// failover loses nothing, because that node's copy is newer than the primary's.
std::optional<WallTime> failover_loses_since(const VolumeStatus& status, const std::string& node_id);

// The leader chooses a replica by its last report. Before it learns of that, the replica may give up its copy
// for the previous primary's diverging one.
enum class Promotion { kUnconfirmed, kConfirmed, kLost };
// Returns whether the primary has the snapshot with which a failover has promoted it.
Promotion judge_promotion(const VolumeStatus& status);

}  // namespace panal
