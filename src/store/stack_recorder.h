// Derives the history of stacks from the commands that change their services. Store::apply() calls it, so a
// revision costs no write of its own and cannot miss a change. The history never decides whether a command
// succeeds, because managers of earlier releases do not have it.
#pragma once
#include "store/store.h"

namespace panal {

// How long the history of a stack outlives its last service. A deployment that removes all services and
// creates others continues it, and a client can learn why its first deployment was undone.
constexpr Duration kRemovedStackRetention = std::chrono::minutes(10);

// Updates `store.stacks` for a command that has passed its checks and is about to be written.
void record_stack_changes(Store& store, const Command& command);

// Returns a manager whose release keeps no history, or null. While there is one, no manager keeps any.
const Node* find_manager_without_history(const Store& store);
// Returns the stack's history. Without a stored one, the current services form the only revision.
StackHistory stack_history(const Store& store, const std::string& stack);
// Returns the earlier specs whose images are in use: those in the latest revisions of the stacks that exist.
std::vector<const RecordedSpec*> specs_with_images(const Store& store);
// Whether a change from one spec to the other is worth a revision. A forced update, for example, is not.
bool is_same_in_history(ServiceSpec a, ServiceSpec b);

}  // namespace panal
