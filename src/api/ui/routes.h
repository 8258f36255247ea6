// The routes below /panal/ that the web UI needs in addition to the Docker API. docs/reference/api.md
// describes them.
#pragma once
#include "api/api.h"

namespace panal {

void add_ui_asset_routes(Api&);
void add_change_routes(Api&);
void add_task_stats_routes(Api&);
void add_node_resource_routes(Api&);

}  // namespace panal
