// Keeps the record of a stack's deployments, as a part of stack_recorder.h.
#pragma once
#include "store/store.h"

namespace panal {

// Applies `command.transition`.
void advance_deployment(StackHistory& history, const Command& command);
// Applies `command.queue_change`.
void change_queue(StackHistory& history, const Command& command);
// Ends the active deployment, if there is one, because the stack is being removed.
void supersede_removed_deployment(StackHistory& history, WallTime time);
// Notes a write that does not come from the leader's deployment, before the history has it. `service` is null
// if it leaves the stack.
void note_write_in_deployment(StackHistory& history, const std::string& name, const Service* service,
                              const Revision& revision, WallTime time);

}  // namespace panal
