// Updates and removes nodes. A role change only sets the node's spec; the leader then changes the Raft group.
#pragma once
#include "swarm/control/context.h"

namespace panal::control {

// Replaces the whole spec. `version` is the node's version as the client read it.
Result<Command> update_node(const Context& context, const std::string& name, uint64_t version,
                            const NodeSpec& spec);

enum class NodeRemoval { kIfDown, kForce };
// A member of the Raft group must be demoted first, even with kForce.
Result<Command> remove_node(const Context& context, const std::string& name, NodeRemoval mode);

}  // namespace panal::control
