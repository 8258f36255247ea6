// Keeps a limited user from interfering with the deployments of others.
#pragma once
#include "access/rights.h"

namespace panal::access {

// Whether the user may cancel a deployment, withdraw it from the queue, or report that its result was
// received. `owner` is its user, as in StackDeployment.
Result<> check_deployment_control(const Rights& rights, const std::string& owner);
// Checks the command's transition and its change of a queue. It requires Rights::is_limited().
Result<> check_deployment_changes(const Rights& rights, const Command& command);
// Fails if the command could provoke the undo of an admin's deployment, which could bring back what that
// admin has withdrawn. It requires Rights::is_limited().
Result<> check_spares_admin_deployments(const Rights& rights, const Command& command);

}  // namespace panal::access
