// Serves what the client at home needs for checkpoints: a pause of containers, and their conduct.
// docs/reference/api.md describes the routes.
#pragma once
#include "api/api.h"
#include "daemon/project_watch.h"

namespace panal {

// `list_projects` returns those for which the client carries out an order.
void add_checkpoint_routes(Api& api, ProjectWatch& watch,
                           std::function<std::set<std::string>()> list_projects);

}  // namespace panal
