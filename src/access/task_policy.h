// Decides what the containers of a user's service may reach: the host, and the objects of the swarm. The
// functions require Rights::is_limited().
#pragma once
#include "access/rights.h"

namespace panal::access {

// Checks the fields that can give a container access to its host.
Result<> check_host_access(const Rights& rights, const ServiceSpec& spec);
// Also checks the secrets, configs, networks and volumes. Returns what the task's node must check.
Result<MountConfinement> check_task(const Rights& rights, const ServiceSpec& spec);

}  // namespace panal::access
