// Converts the security options and capabilities of a Compose service to those of a swarm service.
#pragma once
#include "compose/project.h"
#include "model/cluster.h"

namespace panal::compose {

// Converts `security_opt`. Fails for an option that a service spec cannot express.
Result<Privileges> stack_privileges(const Project& project, const YamlNode& service);

// Rewrites both lists in the notation of the Docker CLI: sorted, in upper case, with "CAP_", and without
// redundant entries.
void normalize_capabilities(ContainerSpec& container);

}  // namespace panal::compose
