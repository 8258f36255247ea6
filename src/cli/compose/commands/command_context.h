// The inputs of a Compose subcommand, and the flags and arguments that several subcommands interpret in the
// same way.
#pragma once
#include "cli/command/command.h"
#include "cli/compose/operations/containers.h"
#include "cli/compose/operations/context.h"
#include "cli/compose/operations/images.h"
#include "cli/compose/operations/local_files.h"

namespace panal::compose {

using cli::Args;

struct CommandContext : Context {
  LoadOptions load_options;  // from the global flags
  Args args = {};            // of the subcommand
  std::string ansi = {};     // --ansi: "never", "always", "auto" or empty
};

// Returns the load options for the global flags.
LoadOptions load_options_from(const Args& global);
// Loads the command's project and prints its warnings. Naming `services` enables their profiles.
Result<Project> load_command_project(const CommandContext& ctx, std::vector<std::string> services = {});

bool should_use_colors(const CommandContext& ctx);
// Reads --timeout.
client::StopOptions stop_options(const Args& args);
// Reads --pull, --build, --no-build, --quiet-pull and --quiet-build.
Result<ImageOptions> image_options(const Args& args);
// Removes and returns the arguments after the service name, which form the container's command.
std::vector<std::string> take_container_command(Args& args);
// Whether both standard input and standard output are terminals.
bool has_terminal();

// A project and its existing containers. With -p and no Compose file, the project has only a name, and
// `has_files` is false.
struct ProjectState {
  Project project;
  bool has_files = true;
  std::optional<Error> load_error;  // set if `has_files` is false only because the files failed to load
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
