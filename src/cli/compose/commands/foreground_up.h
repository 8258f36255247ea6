// Runs `compose up` without --detach: it starts the services, prints their logs, and stops them when the user
// interrupts it or an --abort-on flag applies.
#pragma once
#include "cli/compose/commands/command_context.h"
#include "cli/compose/operations/converger.h"

namespace panal::compose {

// The converger must have created the resources. This function exits the process, because the threads that
// read logs cannot be cancelled.
[[noreturn]] void run_in_foreground(const CommandContext& ctx, const Project& project,
                                    const Converger& converger);

// From this call on, SIGINT and SIGTERM only increment interrupt_count().
void count_interrupts();
int interrupt_count();

}  // namespace panal::compose
