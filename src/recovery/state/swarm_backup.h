// The format of a swarm backup: a header line followed by a snapshot of the store, including all secrets and
// keys. `swarm backup` and off-site backups share it.
#pragma once
#include "node/swarm_node.h"

namespace panal {

inline constexpr size_t kMaxSwarmBackupBytes = 1 << 30;

struct SwarmBackup {
  std::string snapshot;
  uint16_t data_port = kDataPort;
};

std::string encode_swarm_backup(const Store& store, const Membership& membership, WallTime now);
// Fails for a backup of a newer release.
Result<SwarmBackup> decode_swarm_backup(std::string text);

}  // namespace panal
