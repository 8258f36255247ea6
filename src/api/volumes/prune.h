// Handles POST /volumes/prune. It removes the unused local volumes that match the filters, and skips those
// that it cannot remove.
#pragma once
#include "api/api.h"

namespace panal {

Task<Result<>> prune_volumes(Api& api, Call& call);

}  // namespace panal
