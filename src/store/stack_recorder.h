// Derives the history of stacks from the commands that change their services. Store::apply() calls it, so a
// revision costs no write of its own and cannot miss a change. The history never decides whether a command
// succeeds, because managers of earlier releases do not have it.
#pragma once
#include "store/store.h"

namespace panal {

// How long the history of a stack outlives its last service. A deployment that removes all services and
// creates others continues it.
constexpr Duration kRemovedStackRetention = std::chrono::minutes(10);
// The same for a stack that a deployment or its undo has emptied, so that its user can learn why, or return.
constexpr Duration kFailedStackRetention = std::chrono::hours(24);

// Updates `store.stacks` for a command that has passed its checks and is about to be written.
void record_stack_changes(Store& store, const Command& command);

// Returns the stack's history. Without a stored one, the current services form the only revision.
StackHistory stack_history(const Store& store, const std::string& stack);

}  // namespace panal
