// Returns the services of a stack to an earlier revision, in one command. It restores the options of their
// cluster volumes, but creates and removes no volume.
#pragma once
#include "swarm/control/context.h"

namespace panal::control {

// Fails while a manager runs a release without the history.
Result<> check_history_is_kept(const Store& store);
// Fails with kNotFound if the stack has no revision.
Result<StackHistory> find_stack_history(const Store& store, const std::string& stack);
// Fails with kNotFound unless the history has the revision.
Result<const Revision*> find_revision(const StackHistory& history, uint64_t number);

struct RollbackTarget {
  // What becomes of the current versions of the stack's secrets and configs.
  enum class Versions { kKept, kRestored, kRestoredEverywhere /* Services outside the stack follow. */ };
  uint64_t revision = 0;
  std::map<std::string, RecordedSpec> specs = {};  // by name; any other service is removed
  Versions versions = Versions::kRestored;
};
RollbackTarget make_rollback_target(const StackHistory& history, uint64_t revision);

// Validates every service before it returns. The command has no changes if the stack already equals the
// target.
Result<Command> restore_stack(const Context& context, const std::string& stack, const RollbackTarget& target);

// Like restore_stack(), for a user's request. An object with the name of a removed network, secret or config
// takes its place, with a warning if the content may differ.
Result<Command> roll_back_stack(const Context& context, const std::string& stack, uint64_t revision,
                                std::vector<std::string>* warnings = nullptr);
// Returns the creation of one of the stack's networks that the revision needs, or an empty command.
Result<Command> recreate_network(const Context& context, const std::string& stack, uint64_t revision);

std::vector<std::string> find_unpinned_image_warnings(const Command& rollback);

}  // namespace panal::control
