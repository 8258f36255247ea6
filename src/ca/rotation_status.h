// What a root rotation waits for, and what it has done to the swarm's backups. This code does no I/O.
#pragma once
#include "io/crypto.h"
#include "store/store.h"

namespace panal {

struct RotationStatus {
  bool is_in_progress = false;
  WallTime started;  // Of the current or last rotation. Zero if a release before 0.9.0 started it.
  // The nodes that have not completed the current phase. A connected node needs a second or two for that.
  std::vector<const Node*> blocking_nodes;
  // The swarm has been backed up, but not since its CA has changed. The nodes would reject a restored
  // manager.
  bool has_outdated_backup = false;
};

// The result points into the store.
RotationStatus rotation_status(const Store& store, Crypto& crypto);

// Returns the command that records a backup of the store. It is empty if that changes nothing, as for all but
// the first backup under each CA, because a write of the settings makes a client's version outdated.
Command record_swarm_backup(const Store& store, WallTime now);

}  // namespace panal
