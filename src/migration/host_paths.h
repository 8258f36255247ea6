// Finds the paths on the host that containers, services and volumes use.
#pragma once
#include "migration/inventory.h"
#include "migration/survey.h"

namespace panal::migration {

// Returns the sources of a container's bind mounts. Those of a task belong to its service.
std::vector<HostPath> bind_sources_of(const Json& container);
// Returns the sources of bind mounts and the devices of volumes, except those of Inventory::other_containers.
std::vector<HostPath> list_host_paths(const Inventory& inventory);
// Returns the real paths that any object needs, including the symlinks that lead to them. A file in
// `docker_root` has its path there.
std::set<std::string> find_used_paths(const Inventory& inventory, const std::string& docker_root);

}  // namespace panal::migration
