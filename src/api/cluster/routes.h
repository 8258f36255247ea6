// The routes of the swarm's resources. Each resource has one file that registers its routes.
#pragma once
#include "api/api.h"

namespace panal {

void add_swarm_routes(Api& api);
void add_swarm_address_routes(Api& api);
void add_autolock_routes(Api& api);
void add_backup_routes(Api& api);
void add_node_routes(Api& api);
void add_service_routes(Api& api);
void add_service_log_routes(Api& api);
void add_task_routes(Api& api);
void add_secret_routes(Api& api);

}  // namespace panal
