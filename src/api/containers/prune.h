// Handles POST /containers/prune. It removes the stopped containers that match the filters, and skips those
// that it cannot remove.
#pragma once
#include "api/api.h"

namespace panal {

Task<Result<>> prune_containers(Api& api, Call& call);

}  // namespace panal
