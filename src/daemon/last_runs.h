// Records what a project's service last ran from when its container is removed, so that this fact outlasts
// `compose down`. See docs/internals/storage-formats.md.
#pragma once
#include "engine/containers/containers.h"

namespace panal {

// Must live until the process exits.
class LastRuns {
 public:
  LastRuns(Loop& loop, Containers& containers, const std::string& data_root);

 private:
  Task<void> record(LivePtr live);

  Loop& loop_;
  const std::string projects_dir_;
  AsyncMutex mutex_;  // The replicas of a service share one file.
};

}  // namespace panal
