// Converts the volumes of a Compose service to the mounts of a swarm service. The project's dialect says
// whether it follows the rules of `docker stack deploy` or those of Docker Compose.
#pragma once
#include "compose/project.h"
#include "model/service_request.h"

namespace panal::compose {

// Converts `volumes`, and in Compose's dialect also `tmpfs` and `shm_size`. An error names neither the
// service nor the field.
Result<> add_stack_mounts(const Project& project, const std::string& stack, const YamlNode& service,
                          ServiceRequest& request);

}  // namespace panal::compose
