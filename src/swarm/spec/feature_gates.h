// The rules of a swarm that is upgraded one node at a time. Nothing is emulated for an older node. Instead, a
// new feature is refused until all nodes are current, and no node that joins takes the swarm back. Patch
// releases add no features, so they count as equal.
#pragma once
#include "store/store.h"

namespace panal {

// Fails with kUnsupported while a node runs an earlier release than this daemon. A request calls it before it
// stores anything that the previous release would drop or misread.
Result<> check_nodes_are_current(const Store& store, std::string_view feature);

// Fails with kUnsupported if the release is older than that of every node, because the swarm may then use
// features that it lacks.
Result<> check_joining_release(const Store& store, const std::string& version);

}  // namespace panal
