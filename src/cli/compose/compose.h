// `panal compose`: projects of several containers. What a project is stands in src/compose/; here is what its
// commands do with files, terminals and the engine.
#pragma once
#include <functional>

#include "cli/command/command.h"
#include "cli/compose/api.h"
#include "compose/project.h"

namespace panal::compose {

/// This program, for the commands that it starts again.
struct ParentCli {
  std::string program;                        // a path
  std::vector<std::string> connection_flags;  // flags that lead to the same engine
  Variables proxy_variables = {};  // HTTP_PROXY and related variables from the client's config.json
};

/// The words after `compose`; an exit code.
int run_compose(const Api& api, const std::vector<std::string>& argv, const ParentCli& parent_cli);

using cli::Args;

/// What a command gets.
struct CommandContext {
  const Api& api;
  LoadOptions load_options;  // as the flags before the command say
  Args args;
  ParentCli parent_cli;
  std::string ansi;  // --ansi: "never", "always"; else as it fits
};

struct Subcommand {
  std::string_view name;
  std::string_view arguments;  // "SERVICE [ARG...]"; says how many there may be
  std::string_view help;
  std::array<cli::Flags, 4> flags;
  Result<int> (*run)(CommandContext& ctx);
  bool stops_at_first_arg = false;  // after the first word all belongs to another program
};

const std::vector<Subcommand>& subcommands();
/// Help of all commands, for the manual.
std::string reference_text();
cli::Command to_cli_command(const Subcommand& subcommand);
/// With those that every command has.
std::vector<cli::Flags> flags_of(const Subcommand& subcommand);
/// That stand before every command.
cli::Flags global_flags();

/// Whether what is printed may have colours.
bool should_use_colors(const CommandContext& ctx);
/// Without flags: where the command runs, and the shell's variables.
LoadOptions default_load_options();
/// `global`: the flags before the command.
LoadOptions load_options_from(const Args& global);
/// From this machine's disk; "-" is standard input.
Result<std::string> read_project_file(const std::string& path);
/// The project of the call, with its warnings told.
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
