// What a user sees of a service whose tasks are spread again.
#pragma once
#include "api/api.h"
#include "base/json.h"
#include "model/cluster.h"

namespace panal {

void add_spread_route(Api& api);
/// Beside Docker's fields of a service.
Json spreading_json(const Spreading& spreading);

}  // namespace panal
