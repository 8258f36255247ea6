// The commands that work on the revisions of a stack.
#pragma once
#include "cli/command/session.h"
#include "cli/compose/swarm/plan.h"

namespace panal::cli {

Result<int> list_revisions(Session& session);
Result<int> diff_stack(Session& session);
Result<int> roll_back_stack(Session& session);

void print_plan(const compose::Plan& plan);

}  // namespace panal::cli
