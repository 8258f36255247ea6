// Handles GET /panal/projects/summary, which lists the stacks and the Compose projects of all nodes.
#pragma once
#include "api/api.h"

namespace panal::stacks {

Task<Result<>> handle_project_summary(ApiDeps& deps, Call& call);

}  // namespace panal::stacks
