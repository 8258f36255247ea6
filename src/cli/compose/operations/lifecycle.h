// Steps in the life of a project's containers.
#pragma once
#include "cli/compose/containers.h"

namespace panal::compose {

/// With the service's `pre_stop` first. `seconds`: before it is killed; empty: the container's own.
Result<> stop_container(const Api& api, const ProjectContainer& container, const YamlNode* service,
                        const std::string& timeout);
Result<> remove_container(const Api& api, const ProjectContainer& container, bool with_volumes);
/// With files that the project holds put in before, and `post_start` after.
Result<> start_container(const Api& api, const ProjectContainer& container, const Project& project);

/// Copies the secrets and configs whose content is in the project into a container.
Result<> inject_files(const Api& api, const std::string& id, const Project& project, const YamlNode& service);

/// Stops containers, those first that others do not need.
Result<> stop_in_dependency_order(const Api& api, const std::vector<ProjectContainer>& containers,
                                  const YamlNode& services, const std::string& timeout);

/// A command of `post_start` and `pre_stop`.
Result<> run_hooks(const Api& api, const ProjectContainer& container, const YamlNode* hooks);

}  // namespace panal::compose
