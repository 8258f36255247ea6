// Finds the containers that have lost, or will lose, the network, PID or IPC namespace of another container.
// A container refers to that owner by its ID, and joins the namespace only when it starts.
#pragma once
#include "cli/compose/operations/containers.h"
#include "cli/home/messages.h"

namespace panal::home {

struct LostNamespace {
  std::string field;  // of the service, such as "network_mode"
  std::string owner;
  bool can_rejoin = false;  // The owner runs, or belongs to the project, so a new container would work.
};

// The owner has stopped, restarted or been replaced since the container joined it.
Result<std::optional<LostNamespace>> find_lost_namespace(const compose::Context& ctx,
                                                         const compose::Project& project,
                                                         const compose::ProjectContainer& container);
// Makes a captured request name the owners as the service does, because their IDs may have changed.
void name_namespace_owners(const YamlNode& service, JsonObject& host_config);

// `changed` has the containers that a deployment restarts, recreates or removes, by ID. Returns the running
// containers that share a namespace with one, directly or through others.
Result<std::vector<StrandedContainer>> find_stranded_containers(
    const compose::Context& ctx, std::map<std::string, ContainerAction> changed);

}  // namespace panal::home
