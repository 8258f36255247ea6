// Starts, stops and removes the containers of a project. These functions run the service's lifecycle hooks
// and report progress.
#pragma once
#include "cli/compose/containers.h"

namespace panal::compose {

// Runs the `pre_stop` hooks and stops the container. `timeout` is in seconds; if it is empty, the container's
// own timeout applies.
Result<> stop_container(const Api& api, const ProjectContainer& container, const YamlNode* service,
                        const std::string& timeout);
Result<> remove_container(const Api& api, const ProjectContainer& container, bool with_volumes);
// Injects secrets and configs, starts the container, and runs the `post_start` hooks.
Result<> start_container(const Api& api, const ProjectContainer& container, const Project& project);

// Copies the secrets and configs that come from a variable or from inline content into a container.
Result<> inject_files(const Api& api, const std::string& id, const Project& project, const YamlNode& service);

// Stops containers in reverse dependency order. Containers at the same depth stop concurrently.
Result<> stop_in_dependency_order(const Api& api, const std::vector<ProjectContainer>& containers,
                                  const YamlNode& services, const std::string& timeout);

// Runs the commands of a `post_start` or `pre_stop` list in the container. `hooks` may be null.
Result<> run_hooks(const Api& api, const ProjectContainer& container, const YamlNode* hooks);

}  // namespace panal::compose
