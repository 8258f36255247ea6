// The API of one-time rebalances, which are a Panal extension.
#pragma once
#include "api/api.h"
#include "base/json.h"
#include "model/cluster.h"

namespace panal {

void add_rebalance_route(Api& api);
// Returns the RebalanceStatus field of a service response.
Json rebalance_status_json(const RebalanceStatus& status);

}  // namespace panal
