// Finds out whether a service's containers run with other files than the project has after a plan.
#pragma once
#include "project/plan/plan.h"

namespace panal::project {

struct InputChange {
  FileVersions versions = {};             // of the inputs after the plan
  std::vector<std::string> changed = {};  // the paths for which the running containers restart
};
// Adds the versions that the containers have to the plan's ledger. `writable` is from
// list_writable_sources().
InputChange compare_inputs(const PlanInput& input, const ResolvedService& service,
                           const std::vector<const Container*>& kept,
                           const std::vector<std::string>& writable, Plan& plan);

// Whether something has taken the place of a mount's source since the container started.
bool is_source_replaced(const Disk& disk, const Container& container, const std::string& target);
// A container keeps its mount points, so it cannot start once a file has replaced a directory, or the
// reverse.
bool has_unusable_mount_point(const PlanInput& input, const Plan& plan, const Container& container);

}  // namespace panal::project
