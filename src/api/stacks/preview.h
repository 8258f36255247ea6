// Handles POST /panal/stacks/{name}/preview, which tries the requests of a deployment on a copy of the store.
#pragma once
#include "api/api.h"

namespace panal {

Task<Result<>> handle_stack_preview(ApiDeps& deps, Call& call);

}  // namespace panal
