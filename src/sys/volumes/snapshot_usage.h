// Measures the space that a volume's snapshots hold beyond its live files, by the addresses of their extents.
// It blocks, and takes 16 bytes of memory for each extent.
#pragma once
#include "sys/volumes/snapshot_store.h"

namespace panal {

Result<SnapshotUsage> measure_snapshots(const SnapshotStore& store, const std::string& data_dir);

}  // namespace panal
