// Decides whether one state of a volume descends from another. A node gives up its data only for a
// descendant. These functions do no I/O.
#pragma once
#include "agent/volumes/data_version.h"

namespace panal {

// A version lists this many branches, so that it fits into the label of a transfer.
constexpr size_t kMaxBranches = 32;

enum class Ancestry {
  kAncestor,   // or equal
  kUnrelated,  // It is newer, or on a branch that was left behind.
  kUnknown,    // It is older than the branches that the other version still lists.
};
// Versions from releases before 0.9.0 are compared by their snapshot IDs alone.
Ancestry ancestry(const DataVersion& older, const DataVersion& newer);
inline bool is_ancestor(const DataVersion& older, const DataVersion& newer) {
  return ancestry(older, newer) == Ancestry::kAncestor;
}
// Whether the primary of `epoch` has sent the replica data that continues its own, and has since lost it.
bool is_replica_ahead(const DataVersion& replica, const DataVersion& primary, uint64_t epoch);

// Returns the lineage of the snapshot that follows `latest` on this branch.
std::vector<Branch> extend_lineage(const DataVersion& latest, const std::string& branch_id);
// Returns the version of an earlier snapshot of `latest`. Its size is an estimate, and the snapshots of its
// group are not known.
DataVersion earlier_version(const DataVersion& latest, const SnapshotId& id, WallTime time);

}  // namespace panal
