// Records a project's containers as they are, and brings them back. An undo needs that where no revision's
// files describe them: before the first deployment, and after a change by another tool.
#pragma once
#include "cli/compose/operations/containers.h"
#include "compose/deploy/release.h"

namespace panal::home {

// Adds the containers and the project's networks to `content`. The fingerprints of the returned services are
// those of their containers.
Result<std::vector<HomeService>> capture_containers(const compose::Context& ctx,
                                                    const compose::Project& project,
                                                    const compose::ContainersByService& containers,
                                                    compose::ReleaseContent& content);
// Converges the containers of these services, and starts none. A container that has not changed stays.
Result<> restore_containers(const compose::Context& ctx, const compose::Project& project,
                            const compose::ReleaseContent& content, const std::vector<std::string>& services);

}  // namespace panal::home
