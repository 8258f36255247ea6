// Carries out one order of the leader at a project's home.
#pragma once
#include "cli/compose/operations/context.h"
#include "cli/home/project_store.h"
#include "model/home_messages.h"

namespace panal::home {

stacks::HomeResult carry_out_order(const compose::Context& ctx, const ProjectStore& store,
                                   const stacks::HomeOrder& order);

}  // namespace panal::home
