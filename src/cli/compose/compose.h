// `panal compose`: projects of several containers. What a project is stands in src/compose/; here is what its
// commands do with files, terminals and the engine.
#pragma once
#include <functional>

#include "cli/command/command.h"
#include "cli/compose/api.h"
#include "compose/project.h"

namespace panal::compose {

/// This program, for the commands that it starts again.
struct Origin {
  std::string program;              // a path
  std::vector<std::string> engine;  // flags that lead to the same engine
  Variables proxies = {};           // HTTP_PROXY and related variables from the client's config.json
};

/// The words after `compose`; an exit code.
int run_compose(const Api& api, const std::vector<std::string>& words, const Origin& origin);

using cli::Args;

/// What a command gets.
struct Call {
  const Api& api;
  Wish wish;  // as the flags before the command say
  Args args;
  Origin origin;
  std::string ansi;  // --ansi: "never", "always"; else as it fits
};

struct Verb {
  std::string_view name;
  std::string_view arguments;  // "SERVICE [ARG...]"; says how many there may be
  std::string_view help;
  std::array<cli::Flags, 4> flags;
  Result<int> (*run)(Call& call);
  bool ends_flags = false;  // after the first word all belongs to another program
};

const std::vector<Verb>& verbs();
/// Help of all commands, for the manual.
std::string reference();
cli::Command as_command(const Verb& verb);
/// With those that every command has.
std::vector<cli::Flags> flags_of(const Verb& verb);
/// That stand before every command.
cli::Flags global_flags();

/// Whether what is printed may have colours.
bool has_colors(const Call& call);
/// Without flags: where the command runs, and the shell's variables.
Wish surrounding_wish();
/// `global`: the flags before the command.
Wish wish_of(const Args& global);
/// From this machine's disk; "-" is standard input.
Result<std::string> read_file(const std::string& path);
/// The project of the call, with its warnings told.
Result<Project> project_of(const Call& call, std::vector<std::string> services = {});
void warn(const std::string& text);
std::string sha256(std::string_view text);

Result<int> attach_command(Call& call);
Result<int> commit_command(Call& call);
Result<int> config_command(Call& call);
Result<int> events_command(Call& call);
Result<int> export_command(Call& call);
Result<int> push_command(Call& call);
Result<int> scale_command(Call& call);
Result<int> stats_command(Call& call);
Result<int> volumes_command(Call& call);
Result<int> wait_command(Call& call);
Result<int> up_command(Call& call);
Result<int> create_command(Call& call);
Result<int> down_command(Call& call);
Result<int> ps_command(Call& call);
Result<int> ls_command(Call& call);
Result<int> images_command(Call& call);
Result<int> logs_command(Call& call);
Result<int> start_command(Call& call);
Result<int> stop_command(Call& call);
Result<int> restart_command(Call& call);
Result<int> kill_command(Call& call);
Result<int> pause_command(Call& call);
Result<int> unpause_command(Call& call);
Result<int> rm_command(Call& call);
Result<int> pull_command(Call& call);
Result<int> build_command(Call& call);
Result<int> exec_command(Call& call);
Result<int> run_command(Call& call);
Result<int> cp_command(Call& call);
Result<int> port_command(Call& call);
Result<int> top_command(Call& call);
Result<int> version_command(Call& call);
Result<int> watch_command(Call& call);

}  // namespace panal::compose
