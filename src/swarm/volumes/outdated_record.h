// Detects that a volume has had a newer primary than the store knows of, which happens after a swarm is
// restored from an old backup. The leader then starts no task until a failover skips past that epoch.
#pragma once
#include "swarm/volumes/report.h"

namespace panal {

// The stored primary may have missed the newer epoch, so replicas count, too. They need a complete snapshot,
// because a failover must have a copy to promote.
inline bool is_ahead_of_store(const ClusterVolume& volume, const std::string& node_id,
                              const VolumeReport& report) {
  if (report.epoch <= volume.epoch) return false;
  const VolumeRole role = role_of(volume, node_id);
  return role == VolumeRole::kPrimary || (role == VolumeRole::kReplica && report.snapshot.is_set());
}

}  // namespace panal
