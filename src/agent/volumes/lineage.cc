#include "agent/volumes/lineage.h"

#include <algorithm>

namespace panal {

Ancestry ancestry(const DataVersion& older, const DataVersion& newer) {
  // Snapshot IDs increase along a lineage.
  if (older.snapshot > newer.snapshot) return Ancestry::kUnrelated;
  const std::vector<Branch>& branches = newer.lineage;
  if (branches.empty()) return Ancestry::kAncestor;

  const auto branch = older.lineage.empty()
                          ? branches.end()
                          : std::ranges::find(branches, older.lineage.back().id, &Branch::id);
  if (branch != branches.end()) {
    const auto next = std::next(branch);
    return next == branches.end() || older.snapshot <= next->parent ? Ancestry::kAncestor
                                                                    : Ancestry::kUnrelated;
  }
  if (older.snapshot > branches.front().parent) return Ancestry::kUnrelated;
  // A list that has dropped no branch starts at the creation, or at a snapshot of an earlier release.
  return branches.size() < kMaxBranches ? Ancestry::kAncestor : Ancestry::kUnknown;
}

bool is_replica_ahead(const DataVersion& replica, const DataVersion& primary, uint64_t epoch) {
  return replica.is_promotable && replica.sender_epoch == epoch && primary.snapshot < replica.snapshot &&
         ancestry(primary, replica) != Ancestry::kUnrelated;
}

std::vector<Branch> extend_lineage(const DataVersion& latest, const std::string& branch_id) {
  std::vector<Branch> lineage = latest.lineage;
  if (lineage.empty() || lineage.back().id != branch_id) lineage.push_back({branch_id, latest.snapshot});
  if (lineage.size() > kMaxBranches) lineage.erase(lineage.begin());
  return lineage;
}

DataVersion earlier_version(const DataVersion& latest, const SnapshotId& id, WallTime time) {
  if (id == latest.snapshot) return latest;
  DataVersion version = latest;
  version.snapshot = id;
  version.time = time;
  std::erase_if(version.lineage, [&id](const Branch& branch) { return branch.parent >= id; });
  for (auto& [volume_id, snapshot] : version.group) snapshot = {};
  return version;
}

}  // namespace panal
