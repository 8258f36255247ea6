// Keeps the number of managers at the value of the swarm's label panal.managers. Nodes with the label
// panal.manager=yes are candidates for promotion. A manager that has been down for a minute is replaced, and
// returns as a worker. A manager that is up is never demoted, even if there are too many.
#pragma once
#include "swarm/plan/draft.h"
#include "swarm/spec/label_scope.h"

namespace panal {

// Returns 0 if the label is not set, in which case only users promote and demote nodes.
Result<uint64_t> desired_manager_count(const Labels& swarm_labels);
// Whether a node with these labels may be promoted automatically.
Result<bool> parse_manager_candidate(const Labels& node_labels);
// Promotes or demotes at most one node.
void reconcile_manager_count(Draft& draft);

}  // namespace panal
