// Predicts which tasks of a deployment no node could run, by running the leader's planner on a copy of the
// store.
#pragma once
#include "swarm/control/context.h"

namespace panal::stacks {

// `planned` has the deployment's services, and no tasks. Returns the reasons for those of `names` that would
// wait. Takes time in proportion to the swarm's tasks.
std::map<std::string, std::string> find_unplaceable_services(const Store& actual,
                                                             const control::Context& planned,
                                                             const std::set<std::string>& names);

}  // namespace panal::stacks
