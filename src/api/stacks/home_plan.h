// Checks the part of a deployment that concerns its project's home.
#pragma once
#include "api/stacks/planner.h"

namespace panal::stacks {

inline bool has_home(const DeployRequest& request) {
  return request.project && !request.project->node_id.empty();
}
// Checks the limits and the consistency, which need no store.
Result<> check_project_request(const DeployRequest& request);
// Fails unless the request may deploy this stack. Returns nullopt if it does not come from `panal deploy`.
Result<std::optional<ProjectStart>> make_project_start(const SwarmWriter& writer, const std::string& stack,
                                                       const DeployRequest& request);

bool is_at_home(const DeployRequest& request, const std::string& stack, const std::string& scoped_name);
// Whether a container at home takes over the name or a port of a service that the request removes.
bool is_displaced_by_home(const DeployRequest& request, const ServiceSpec& removed);

}  // namespace panal::stacks
