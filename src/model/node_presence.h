// Distinguishes a node that has yet to connect from one that has failed.
#pragma once
#include "model/cluster.h"

namespace panal {

// Whether the node is ready, or still has time to connect, as all nodes of a restored swarm do at first.
inline bool is_presumed_up(const Node& node) {
  return node.state == NodeState::kReady || node.state == NodeState::kUnknown;
}

}  // namespace panal
