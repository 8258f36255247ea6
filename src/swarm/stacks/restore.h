// Gives the services of a stack earlier specs, in one command. It restores the options of their cluster
// volumes, but creates and removes no volume, and runs no job or one-time command.
#pragma once
#include "swarm/control/context.h"

namespace panal::stacks {

using control::Context;

struct RestoreTarget {
  // What becomes of the current versions of the stack's secrets and configs.
  enum class Versions { kKept, kRestored, kRestoredEverywhere /* Services outside the stack follow. */ };
  uint64_t revision = 0;
  std::map<std::string, RecordedSpec> specs = {};  // by name; any other service is removed
  Versions versions = Versions::kRestored;
  std::set<std::string> untouched = {};  // the names of the services that are neither written nor removed
};
RestoreTarget make_restore_target(const StackHistory& history, uint64_t revision);

// Validates every service before it returns. The command has no changes if the stack already equals the
// target.
Result<Command> restore_stack(const Context& context, const std::string& stack, const RestoreTarget& target);

std::vector<std::string> find_unpinned_image_warnings(const Command& restore);

}  // namespace panal::stacks
