// Remembers the bind mounts of removed containers, because a job with --rm has none during a backup. The
// records are in the node's database.
#pragma once
#include "recovery/node/engine.h"

namespace panal {

struct RemovedMount {
  std::string image;  // of its container, whose name may be random
  bool is_labeled = false, is_spool = false;
  WallTime removed;
};
using RemovedMounts = std::map<std::string, RemovedMount>;  // by path

// Records the writable and the labeled bind mounts for as long as the result exists.
Subscription record_removed_mounts(const BackupEngine& engine);
// Also deletes the records that are too old or too many, and those of the `forgotten` paths.
Result<RemovedMounts> list_removed_mounts(const BackupEngine& engine,
                                          const std::vector<std::string>& forgotten);

}  // namespace panal
