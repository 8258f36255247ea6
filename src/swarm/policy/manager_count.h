// A swarm that looks after its managers: the swarm's label panal.managers says how many there should be, and
// nodes with the label panal.manager=yes may become one. Who is gone for a minute is replaced, and is a
// worker when it comes back. Pure.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

constexpr const char *kManagersLabel = "panal.managers", *kMayManageLabel = "panal.manager";

/// 0: users promote and demote by themselves.
Result<uint64_t> wished_managers(const Labels& of_swarm);
/// May the swarm make it a manager?
Result<bool> allows_promotion(const Labels& of_node);
void keep_managers(Draft& draft);

}  // namespace panal
