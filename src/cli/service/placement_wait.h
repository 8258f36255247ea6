// Decides how long a client waits for a task that cannot be scheduled. The scheduler reports why no node fits
// but keeps trying forever, so the client needs its own timeout.
#pragma once
#include <string>

#include "base/time.h"
#include "client/swarm_types.h"

namespace panal::cli {

class PlacementWait {
 public:
  // Call this on every poll with an unschedulable task, or with null if there is none. Returns true once the
  // same reason has persisted for its timeout.
  bool has_timed_out(const client::TaskInfo* task, MonoTime now);

 private:
  std::string reason_;
  MonoTime since_;
};

}  // namespace panal::cli
