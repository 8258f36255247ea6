// The subcommands of `panal compose`. Parsing, help and completion are all derived from one table.
#pragma once
#include "cli/compose/commands/command_context.h"

namespace panal::compose {

struct Subcommand {
  std::string_view name;
  std::string_view arguments;  // such as "SERVICE [ARG...]"; also defines the allowed count
  std::string_view help;
  std::array<cli::Flags, 4> flags;
  Result<int> (*run)(CommandContext& ctx);
  bool stops_at_first_arg = false;  // the remaining arguments form a container's command
};

const std::vector<Subcommand>& subcommands();
cli::Command to_cli_command(const Subcommand& subcommand);
// Returns the subcommand's flags, including those common to all subcommands.
std::vector<cli::Flags> flags_of(const Subcommand& subcommand);

// config.cc
Result<int> config_command(CommandContext& ctx);

// container.cc
Result<int> attach_command(CommandContext& ctx);
Result<int> commit_command(CommandContext& ctx);
Result<int> cp_command(CommandContext& ctx);
Result<int> exec_command(CommandContext& ctx);
Result<int> export_command(CommandContext& ctx);
Result<int> stats_command(CommandContext& ctx);
Result<int> top_command(CommandContext& ctx);

// image.cc
Result<int> build_command(CommandContext& ctx);
Result<int> pull_command(CommandContext& ctx);
Result<int> push_command(CommandContext& ctx);

// lifecycle.cc
Result<int> down_command(CommandContext& ctx);
Result<int> kill_command(CommandContext& ctx);
Result<int> pause_command(CommandContext& ctx);
Result<int> restart_command(CommandContext& ctx);
Result<int> rm_command(CommandContext& ctx);
Result<int> start_command(CommandContext& ctx);
Result<int> stop_command(CommandContext& ctx);
Result<int> unpause_command(CommandContext& ctx);

// list.cc
Result<int> images_command(CommandContext& ctx);
Result<int> ls_command(CommandContext& ctx);
Result<int> port_command(CommandContext& ctx);
Result<int> ps_command(CommandContext& ctx);
Result<int> version_command(CommandContext& ctx);
Result<int> volumes_command(CommandContext& ctx);

// monitor.cc
Result<int> events_command(CommandContext& ctx);
Result<int> logs_command(CommandContext& ctx);
Result<int> wait_command(CommandContext& ctx);

// run.cc
Result<int> run_command(CommandContext& ctx);

// up.cc
Result<int> create_command(CommandContext& ctx);
Result<int> scale_command(CommandContext& ctx);
Result<int> up_command(CommandContext& ctx);
Result<int> watch_command(CommandContext& ctx);

}  // namespace panal::compose
