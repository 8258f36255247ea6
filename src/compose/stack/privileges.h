// Converts the security options and capabilities of a Compose service to those of a swarm service.
#pragma once
#include "base/json.h"
#include "compose/project.h"

namespace panal::compose {

// Converts `security_opt` to `Privileges`. Fails for an option that a service spec cannot express.
Result<JsonObject> stack_privileges(const Project& project, const YamlNode& service);

struct Capabilities {
  JsonArray added;
  JsonArray dropped;
};
// Returns the lists in the notation of the Docker CLI: sorted, in upper case, with "CAP_", and without
// redundant entries.
Capabilities normalized_capabilities(const JsonArray& added, const JsonArray& dropped);

}  // namespace panal::compose
