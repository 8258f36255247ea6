// Selects the services and containers that a Compose command applies to, from its arguments and flags.
#pragma once
#include "cli/compose/commands/command_context.h"
#include "cli/compose/operations/containers.h"

namespace panal::compose {

// A project and its existing containers. With -p and no Compose file, the project has only a name, and
// `has_files` is false.
struct ProjectState {
  Project project;
  bool has_files = true;
  std::vector<ProjectContainer> containers;

  // Whether the container's service is no longer in the Compose files.
  bool is_orphan(const ProjectContainer& container) const {
    return has_files && !project.defines_service(container.service);
  }
};
// Loads the project and lists its containers. It takes the positional arguments as service names, which
// enables their profiles. It warns if the project has no containers but is deployed as a stack, unless
// --swarm is set.
Result<ProjectState> load_project_state(const CommandContext& ctx);

enum class Dependencies { kExcluded, kIncluded };
// Returns the named services, or all services if `names` is empty, in dependency order.
Result<std::vector<std::string>> select_services(const Project& project,
                                                 const std::vector<std::string>& names,
                                                 Dependencies dependencies);

// Returns the containers of the services on the command line, or of all services. One-off containers are
// excluded.
Result<std::vector<ProjectContainer>> select_containers(const CommandContext& ctx, const ProjectState& state);
// Returns the service's container that --index selects, or else the running one with the lowest number.
Result<ProjectContainer> select_one_container(const CommandContext& ctx, const ProjectState& state,
                                              const std::string& service);

}  // namespace panal::compose
