// Converts the volumes of a Compose service to the mounts of a swarm service. The project's dialect says
// whether it follows the rules of `docker stack deploy` or those of Docker Compose.
#pragma once
#include "base/json.h"
#include "compose/project.h"

namespace panal::compose {

// Converts `volumes`, and in Compose's dialect also `tmpfs` and `shm_size`. An error names neither the
// service nor the field.
Result<JsonArray> stack_mounts(const Project& project, const std::string& stack, const YamlNode& service);

}  // namespace panal::compose
