// The names of the files that restores and checkpoints keep in and beside a mount. Each leaves those of the
// other in place.
#pragma once
#include <string>

namespace panal {

// The names of what a restore creates have one of these parts.
inline constexpr const char* kStagedSuffix = ".panal-restore";
inline constexpr const char* kReplacedSuffix = ".before-restore-";
inline constexpr const char* kRevertedSuffix = ".after-restore-";

inline bool belongs_to_restore(const std::string& name) {
  return name.contains(kStagedSuffix) || name.contains(kReplacedSuffix) || name.contains(kRevertedSuffix);
}

// The directory at the top of a file system with the checkpoints of the data there, unless the data root is
// on that one. Backups leave it out.
inline constexpr const char* kCheckpointsName = ".panal-data";

}  // namespace panal
