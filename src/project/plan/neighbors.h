// Finds the containers outside a project that its plan affects, or that stand in its way.
#pragma once
#include "project/plan/plan.h"

namespace panal::project {

struct PortClaim {
  std::string service, port, protocol;
  std::string address;  // empty: all of the host
};
// Returns an error for each port that a container has which is not among `own` or a task.
Result<std::vector<Error>> find_port_conflicts(const Engine& engine, const std::vector<PortClaim>& claims,
                                               const std::function<bool(const Container&)>& is_own);

// Whether the container runs without a namespace that it should share with `owner`, or could not start.
bool has_lost_namespace(const Container& container, const Container& owner);

// Adds the containers that share a namespace with `owners` to the plan. Those are the names under which they
// run again, by ID, or empty ones.
Result<> plan_guests(const Engine& engine, std::map<std::string, std::string> owners,
                     const std::function<bool(const Container&)>& is_exempt, Plan& plan);
// Adds the guests, and the names and ports that are taken. The plan must have its services.
Result<> plan_neighbors(const PlanInput& input, Plan& plan);

}  // namespace panal::project
