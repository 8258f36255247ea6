// Compares the bind mounts of a container with what their sources are now.
#pragma once
#include "cli/compose/operations/containers.h"

namespace panal::home {

// Returns the sources below `root` that something has replaced since the container started, as an editor or
// `git pull` does.
std::vector<std::string> find_replaced_sources(const client::ContainerDetails& container,
                                               const std::string& root);
// A container keeps its mount points, so it cannot start once a file has replaced a directory, or the
// reverse.
bool has_unusable_mount_point(const client::ContainerDetails& container, const std::string& root);

}  // namespace panal::home
