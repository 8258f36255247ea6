// Describes one state of a volume's data.
#pragma once
#include "model/cluster_volume.h"

namespace panal {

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
