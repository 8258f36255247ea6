// What a user sees of a service whose tasks are spread again.
#pragma once
#include "api/api.h"
#include "base/json.h"
#include "model/cluster.h"

namespace panal {

void add_rebalance_route(Api& api);
/// Beside Docker's fields of a service.
Json rebalance_status_json(const RebalanceStatus& status);

}  // namespace panal
