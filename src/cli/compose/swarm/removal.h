// Finds and removes the services, secrets, configs and networks that have a stack's label.
#pragma once
#include "cli/compose/swarm/options.h"

namespace panal::compose {

client::Filters stack_filter(const std::string& stack);

// Returns false if the stack has no resources. If one cannot be removed, the function warns, continues with
// the others, and fails at the end.
Result<bool> remove_stack(const client::Client& client, const std::string& stack, const MessageSink& report,
                          const MessageSink& warn);
// Reports the resources that remove_stack() would remove, for a dry run.
Result<> report_stack_removal(const Context& ctx, const std::string& stack);

}  // namespace panal::compose
