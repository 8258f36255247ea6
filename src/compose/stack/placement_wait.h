// When a task that waits for a node waits in vain. Engines say why none takes it, and never give up
// themselves.
#pragma once
#include <string>

#include "base/time.h"

namespace panal::compose {

/// Of a task's status; empty: it has a node, or waits for something else.
std::string placement_failure(const std::string& state, const std::string& error);

class PlacementWait {
 public:
  /// To be called now and then. `reason`: from placement_failure(). True: it will stay
  /// so.
  bool has_timed_out(const std::string& reason, MonoTime now);

 private:
  std::string reason_;
  MonoTime since_;
};

}  // namespace panal::compose
