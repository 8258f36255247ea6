// The inputs of a Compose subcommand, and the flags that several subcommands interpret in the same way.
#pragma once
#include "cli/command/command.h"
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

}  // namespace panal::compose
