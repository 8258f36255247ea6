// The entry point of `panal compose`, its table of subcommands and their shared context. src/compose/ loads
// projects and builds requests; this directory does the I/O with files, the terminal and the daemon.
#pragma once
#include <functional>

#include "cli/command/command.h"
#include "cli/compose/api.h"
#include "compose/dependencies.h"
#include "compose/load/loader.h"
#include "compose/project.h"

namespace panal::compose {

// Describes how to run this CLI as a child process.
struct ParentCli {
  std::string program;                        // path of the executable
  std::vector<std::string> connection_flags;  // flags that select the same daemon
  Variables proxy_variables = {};  // HTTP_PROXY and related variables from the client's config.json
};

// Runs the command for the arguments after `compose` and returns its exit code.
int run_compose(const Api& api, const std::vector<std::string>& argv, const ParentCli& parent_cli);

using cli::Args;

// The inputs of a subcommand.
struct CommandContext {
  const Api& api;
  LoadOptions load_options;  // from the global flags
  Args args;
  ParentCli parent_cli;
  std::string ansi;  // --ansi: "never", "always", "auto" or empty
};

struct Subcommand {
  std::string_view name;
  std::string_view arguments;  // such as "SERVICE [ARG...]"; also defines the allowed count
  std::string_view help;
  std::array<cli::Flags, 4> flags;
  Result<int> (*run)(CommandContext& ctx);
  bool stops_at_first_arg = false;  // the remaining arguments form a container's command
};

const std::vector<Subcommand>& subcommands();
// Returns the help text of all subcommands, for the reference manual.
std::string reference_text();
cli::Command to_cli_command(const Subcommand& subcommand);
// Returns the subcommand's flags, including those common to all subcommands.
std::vector<cli::Flags> flags_of(const Subcommand& subcommand);
// Returns the flags that precede the subcommand.
cli::Flags global_flags();

bool should_use_colors(const CommandContext& ctx);
// Returns load options with only the working directory and the environment set.
LoadOptions default_load_options();
// Returns the load options for the global flags.
LoadOptions load_options_from(const Args& global);
// Reads a local file, or standard input for "-".
Result<std::string> read_project_file(const std::string& path);
// Loads the command's project and prints its warnings.
Result<Project> load_command_project(const CommandContext& ctx, std::vector<std::string> services = {});
void warn(const std::string& text);
std::string sha256(std::string_view text);

Result<int> attach_command(CommandContext& ctx);
Result<int> commit_command(CommandContext& ctx);
Result<int> config_command(CommandContext& ctx);
Result<int> events_command(CommandContext& ctx);
Result<int> export_command(CommandContext& ctx);
Result<int> push_command(CommandContext& ctx);
Result<int> scale_command(CommandContext& ctx);
Result<int> stats_command(CommandContext& ctx);
Result<int> volumes_command(CommandContext& ctx);
Result<int> wait_command(CommandContext& ctx);
Result<int> up_command(CommandContext& ctx);
Result<int> create_command(CommandContext& ctx);
Result<int> down_command(CommandContext& ctx);
Result<int> ps_command(CommandContext& ctx);
Result<int> ls_command(CommandContext& ctx);
Result<int> images_command(CommandContext& ctx);
Result<int> logs_command(CommandContext& ctx);
Result<int> start_command(CommandContext& ctx);
Result<int> stop_command(CommandContext& ctx);
Result<int> restart_command(CommandContext& ctx);
Result<int> kill_command(CommandContext& ctx);
Result<int> pause_command(CommandContext& ctx);
Result<int> unpause_command(CommandContext& ctx);
Result<int> rm_command(CommandContext& ctx);
Result<int> pull_command(CommandContext& ctx);
Result<int> build_command(CommandContext& ctx);
Result<int> exec_command(CommandContext& ctx);
Result<int> run_command(CommandContext& ctx);
Result<int> cp_command(CommandContext& ctx);
Result<int> port_command(CommandContext& ctx);
Result<int> top_command(CommandContext& ctx);
Result<int> version_command(CommandContext& ctx);
Result<int> watch_command(CommandContext& ctx);

}  // namespace panal::compose
