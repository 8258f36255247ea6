// Enforces the limits in model/node_facts.h, so that a node cannot exhaust the leader's memory.
#pragma once
#include "model/node_facts.h"

namespace panal {

// Also sorts the lists, and makes each string one line of printable UTF-8.
NodeFacts limit_facts(NodeFacts facts);

}  // namespace panal
