// The routes below /panal/history.
#pragma once
#include "api/api.h"
#include "history/swarm_history.h"

namespace panal::history {

void add_routes(Api& api, SwarmHistory& history);

}  // namespace panal::history
