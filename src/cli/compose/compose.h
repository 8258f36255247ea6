// The entry point of `panal compose`. src/compose/ loads projects and builds requests without any I/O. Below
// this directory, commands/ interprets the flags, operations/ and swarm/ call the daemon, and output/ writes
// to the terminal.
#pragma once
#include <set>
#include <span>
#include <string>
#include <vector>

#include "cli/command/command.h"
#include "cli/compose/operations/context.h"

namespace panal::compose {

// Runs the command for the arguments after `compose` and returns its exit code.
int run_compose(Context base, const std::vector<std::string>& argv);

// Returns the flags that precede the subcommand.
cli::Flags global_flags();
// Returns the help text of all subcommands, for the reference manual.
std::string reference_text();

// Converts the arguments of `docker-compose` to those of `docker`. The former mixes connection flags with
// Compose flags, so "-H ssh://a -f x.yaml up" becomes "-H ssh://a compose -f x.yaml up".
std::vector<std::string> translate_standalone_args(std::span<const std::string> args);

// Returns the candidates for shell completion. `arguments` are the complete arguments after "compose", and
// `last` is the partial one.
std::set<std::string> completions(const std::vector<std::string>& arguments, const std::string& last);

}  // namespace panal::compose
