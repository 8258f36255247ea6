#include "api/server/routes.h"

#include "api/cluster/paths.h"
#include "api/cluster/routes.h"
#include "api/http_ingress/preview.h"
#include "api/http_ingress/report.h"
#include "api/ui/node_query.h"
#include "api/ui/routes.h"

namespace panal {

void add_all_routes(Api& api) {
  add_system_routes(api);
  add_unsupported_routes(api);  // Must precede DELETE /containers/{*}, which matches any path.
  add_event_routes(api);
  add_disk_usage_routes(api);
  add_container_routes(api);
  add_container_stream_routes(api);
  add_container_log_routes(api);
  add_container_stats_routes(api);
  add_exec_routes(api);
  add_file_routes(api);
  add_image_routes(api);
  add_image_transfer_routes(api);
  add_search_routes(api);
  add_network_routes(api);
  add_volume_routes(api);
  if (api.deps().swarm) {
    add_swarm_routes(api);
    add_swarm_address_routes(api);
    add_autolock_routes(api);
    add_backup_routes(api);
    add_node_routes(api);
    add_path_routes(api);
    add_ingress_report_route(api);
    add_ingress_preview_route(api);
    add_service_routes(api);
    add_service_log_routes(api);
    add_task_routes(api);
    add_secret_routes(api);
    serve_forwarded_task_requests(api);
    add_change_routes(api);
    add_task_stats_routes(api);
    add_node_resource_routes(api);
    serve_node_queries(api.deps());
  }
  add_build_routes(api);
  add_buildkit_routes(api);
  add_ui_asset_routes(api);
}

}  // namespace panal
