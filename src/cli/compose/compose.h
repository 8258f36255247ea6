// The entry point of `panal compose`. src/compose/ loads projects and builds requests without any I/O. Below
// this directory, commands/ interprets the flags, operations/ and swarm/ call the daemon, and output/ writes
// to the terminal.
#pragma once
#include "cli/command/command.h"
#include "cli/compose/operations/context.h"

namespace panal::compose {

// Runs the command for the arguments after `compose` and returns its exit code.
int run_compose(Context base, const std::vector<std::string>& argv);

// Returns the flags that precede the subcommand.
cli::Flags global_flags();
// Returns the help text of all subcommands, for the reference manual.
std::string reference_text();

}  // namespace panal::compose
