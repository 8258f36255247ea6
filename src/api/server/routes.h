// Assembles the API from its resources. This is the only place that knows all of them, so the directories of
// the resources can depend on api/api.h without a cycle.
#pragma once
#include "api/api.h"

namespace panal {

void add_all_routes(Api& api);

}  // namespace panal
