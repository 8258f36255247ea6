// What the commands of `panal stack` do for a project that has containers at its home.
#pragma once
#include "cli/command/session.h"
#include "cli/compose/operations/context.h"
#include "cli/compose/swarm/plan.h"
#include "client/projects.h"

namespace panal::cli {

Result<int> print_stack_source(Session& session);
// Removes the containers at home, and then the swarm's objects. Returns false if there was nothing to remove.
Result<bool> remove_project(const compose::Context& ctx, const std::string& stack);

// Says where the services are that a list of swarm services lacks. Returns false if there are none.
bool print_home_hint(const Session& session);
// Adds the fields that differ to the plan's containers, if the user may read both releases.
void add_fields_at_home(const client::ProjectApi& api, const std::string& from, const std::string& to,
                        compose::Plan& plan);

}  // namespace panal::cli
