// A swarm that looks after its managers: the swarm's label panal.managers says how many there should be, and
// nodes with the label panal.manager=yes may become one. Who is gone for a minute is replaced, and is a
// worker when it comes back. Pure.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

constexpr const char *kManagersLabel = "panal.managers", *kManagerCandidateLabel = "panal.manager";

/// 0: users promote and demote by themselves.
Result<uint64_t> desired_manager_count(const Labels& swarm_labels);
/// May the swarm make it a manager?
Result<bool> is_manager_candidate(const Labels& node_labels);
void reconcile_manager_count(Draft& draft);

}  // namespace panal
