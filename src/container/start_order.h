// Decides in which order containers start after a restore or a boot. It does no I/O.
#pragma once
#include "model/container.h"

namespace panal {

struct StartStep {
  struct Dependency {
    size_t index = 0;
    bool needs_health = false;
  };
  size_t index = 0;
  std::vector<Dependency> dependencies;  // Their steps come earlier.
};

// Follows shared namespaces, links and Compose's `depends_on`, and otherwise the order of `containers`, to
// which the indexes refer. It ignores a dependency that closes a cycle.
std::vector<StartStep> plan_start_order(const std::vector<const Container*>& containers);

}  // namespace panal
