// A user's rollback of a stack to an earlier revision.
#pragma once
#include "swarm/stacks/restore.h"

namespace panal::stacks {

// Fails with kNotFound if the stack has no revision.
Result<StackHistory> find_stack_history(const Store& store, const std::string& stack);
// Fails with kNotFound unless the history has the revision.
Result<const Revision*> find_revision(const StackHistory& history, uint64_t number);

struct Rollback {
  uint64_t revision = 0;
  bool keeps_rotations = false;  // A secret or config that a user has updated since keeps its new content.
};
// Without `requested`, it returns to the previous release.
Result<Rollback> choose_rollback(const StackHistory& history, std::optional<uint64_t> requested);

// Returns the creation of one of the stack's networks that the revision needs, or an empty command.
Result<Command> recreate_network(const Context& context, const std::string& stack, uint64_t revision);

// Returns the whole rollback as one command, for its checks and its preview. It has no changes if the stack
// already equals the revision. An object with the name of a removed network, secret or config takes its
// place, with a warning if the content may differ.
Result<Command> roll_back_stack(const Context& context, const std::string& stack, const Rollback& rollback,
                                std::vector<std::string>* warnings = nullptr);
// Returns the same as the plan of a deployment. An awaited one prunes last, unless containers at home may
// need the place of a service.
enum class Awaited { kNo, kYes };
Result<DeploymentPlan> plan_rollback(const Context& context, const std::string& stack,
                                     const Rollback& rollback, Awaited awaited);

}  // namespace panal::stacks
