// What the page asks of the engine beyond Docker's API, all below /panal/ (docs/reference/api.md).
#pragma once
#include "api/api.h"

namespace panal {

void add_ui_asset_routes(Api&);
void add_change_routes(Api&);
void add_task_stats_routes(Api&);
void add_node_resource_routes(Api&);

}  // namespace panal
