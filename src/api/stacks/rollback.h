// Handles POST /panal/stacks/{name}/rollback, which checks a whole rollback before its first write.
#pragma once
#include "api/api.h"

namespace panal::stacks {

Task<Result<>> handle_stack_rollback(ApiDeps& deps, Call& call);

}  // namespace panal::stacks
