// Describes one state of a volume's data.
#pragma once
#include "model/cluster_volume.h"

namespace panal {

// A series of snapshots that one primary took in one term. Its ID is random, so a node that returns with an
// older disk starts another branch although it uses the same snapshot IDs again.
struct Branch {
  std::string id;
  SnapshotId parent = {};  // the snapshot before its first one
  bool operator==(const Branch&) const = default;
};

// Describes the files of a copy. A replica stores it atomically with them, as the label of a transfer.
struct DataVersion {
  // The number is 0 for a new volume that has no snapshot yet.
  SnapshotId snapshot = {};
  WallTime time = {};
  uint64_t size_bytes = 0;
  // Whether a copy with this version may become the primary. It is false for the live data that a move sends
  // in advance (the pre-copy), and for an old named snapshot that a new replica receives before the latest.
  bool is_promotable = false;
  // The epoch of the primary that sent this version. Data from the current primary never counts as diverged.
  uint64_t sender_epoch = 0;
  // The latest branches that lead to the snapshot, which is on the last one. Releases before 0.9.0 have none.
  std::vector<Branch> lineage = {};
  // By volume ID, the snapshots that the other volumes of the group had at the same instant. An unset one is
  // not known.
  std::map<std::string, SnapshotId> group = {};
};

// A snapshot that a user or a schedule has named.
struct KeptSnapshot {
  std::string name;
  SnapshotId id = {};
  WallTime time = {};
  std::string rule = {};  // the retention rule that removes it; empty if a user has taken it
  bool operator==(const KeptSnapshot&) const = default;
};

}  // namespace panal
