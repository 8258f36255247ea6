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
  bool has_parallel_flag = false;
};

// Returns the load options for the global flags.
LoadOptions load_options_from(const Args& global);
// Whether the services' `env_file` entries are read. A Converger reads those that it needs later.
enum class EnvFiles { kSkip, kRead };
// Whether the variables apply that `panal deploy` has stored for the project on the daemon's node.
enum class StoredVariables { kSkip, kIfReadable, kRequire };
// Loads the command's project and prints its warnings. Naming `services` enables their profiles. The settings
// in the project's `.env` file apply to `ctx`.
Result<Project> load_command_project(CommandContext& ctx, std::vector<std::string> services,
                                     EnvFiles env_files = EnvFiles::kSkip,
                                     StoredVariables stored = StoredVariables::kRequire);

bool should_use_colors(const CommandContext& ctx);
// Reads --timeout.
client::StopOptions stop_options(const Args& args);
// Reads --pull, --build, --no-build, --quiet-pull and --quiet-build.
Result<ImageOptions> image_options(const Args& args);
// Reads --remove-orphans, or else COMPOSE_REMOVE_ORPHANS.
bool removes_orphans(const Args& args, const Project& project);
// Turns an argument without a value, such as that of `--env NAME`, into NAME=VALUE if an env file of the
// project sets the variable. A child process finds the other variables in its environment.
std::string with_env_file_value(const CommandContext& ctx, const Project& project,
                                const std::string& argument);
// Removes and returns the arguments after the service name, which form the container's command.
std::vector<std::string> take_container_command(Args& args);
// Whether both standard input and standard output are terminals.
bool has_terminal();

// A project and the part of it that a command acts on. With -p and no Compose file, the project has only a
// name.
struct ProjectState {
  Project project;
  std::optional<Error> load_error;  // set if the project has no files only because they failed to load
  Selection selection;

  bool has_files() const { return !project.files.empty(); }
};
// Whether the selection needs the list of the project's volumes.
enum class ExistingVolumes { kSkip, kList };
// Loads the project, lists what exists of it, and selects `services` or else the whole project. It warns if
// the project has no containers but is deployed as a stack, unless --swarm is set.
Result<ProjectState> load_project_state(CommandContext& ctx, SelectionKind kind,
                                        const std::vector<std::string>& services,
                                        ExistingVolumes volumes = ExistingVolumes::kSkip);

enum class Dependencies { kExcluded, kIncluded };
// Returns the named services, or all services if `names` is empty, in dependency order. It needs no daemon.
Result<std::vector<std::string>> select_services(const Project& project,
                                                 const std::vector<std::string>& names,
                                                 Dependencies dependencies);

// Returns the service's container that --index selects, or else the running one with the lowest number, or
// else a running one-off container.
Result<ProjectContainer> select_one_container(const CommandContext& ctx, const ProjectState& state,
                                              const std::string& service);

}  // namespace panal::compose
