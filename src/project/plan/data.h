// Follows each service's data by its identity, and finds the steps that start one without it.
#pragma once
#include "project/plan/plan.h"

namespace panal::project {

// Adds consequences. The plan must have its files and services.
Result<> plan_data(const PlanInput& input, Plan& plan);

}  // namespace panal::project
