// Reads the secrets of Docker's swarm. Its API never returns them, so a temporary task on this manager mounts
// them, and this process reads them from that task's tmpfs. They reach no disk, log or command line.
#pragma once
#include "migration/host.h"

namespace panal::migration {

// Returns the Base64 content of each secret, by ID.
Result<std::map<std::string, std::string>> read_secrets(const client::Client& docker,
                                                        const std::string& node_id, const JsonArray& secrets);
// Removes the services and images that an interrupted migration has left in Docker.
Result<> remove_temporary_objects(const client::Client& docker);

}  // namespace panal::migration
