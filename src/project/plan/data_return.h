// Decides which checkpoints, or data that was set aside, a rollback returns with its release.
#pragma once
#include "project/plan/plan.h"

namespace panal::project {

// Returns the IDs of the sets that the release's images have run on, or nothing if there is none. No two of
// them share a mount. It omits those that an unfinished exchange returns anyway.
using ChosenSets = std::optional<std::vector<std::string>>;
Result<ChosenSets> choose_data_sets(const Machine& machine, const Store& store, const HomeState& home,
                                    const Release& release);
// Returns why the set cannot take the place of the live data now, or an empty string.
Result<std::string> find_exchange_obstacle(const Machine& machine, const std::string& project,
                                           const DataSet& set);
// Adds the sets that the goal's intent names, each with its consequence.
Result<> plan_data_return(const PlanInput& input, Plan& plan);

}  // namespace panal::project
