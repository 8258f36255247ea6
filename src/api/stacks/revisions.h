// Registers the routes that show the revisions of a stack.
#pragma once
#include "api/api.h"
#include "model/stack.h"

namespace panal::stacks {

// Fails unless the history has a revision with this number.
Result<uint64_t> parse_revision(const StackHistory& history, const std::string& text);
void add_revision_routes(Api& api);

}  // namespace panal::stacks
