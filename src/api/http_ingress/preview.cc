#include "api/http_ingress/preview.h"

#include "agent/http_ingress/container_routes.h"
#include "api/body.h"
#include "model/ingress_settings_json.h"
#include "node/swarm_node.h"
#include "swarm/http_ingress/report.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"

namespace panal {

static Task<Result<>> handle_ingress_preview(ApiDeps& deps, Call& call) {
  CO_TRY(const Json body, co_await read_json_body(call));
  CO_TRY(const IngressSettings settings, from_json<IngressSettings>(body));
  std::vector<RouteSource> sources;
  if (const ManagerPtr manager = deps.swarm->manager()) {
    CO_TRYV(co_await manager->catch_up());
    CO_TRYV(check_traefik_routes_fit(manager->store(), settings));
    sources = route_sources(manager->store(), settings);
  }
  ContainerRoutes local = collect_container_routes(deps.containers, deps.networks, settings);
  std::ranges::move(local.sources, std::back_inserter(sources));
  co_await call.http.reply(200, encode_json(preview_routes(resolve_routes(sources, settings))));
  co_return Result<>{};
}

void add_ingress_preview_route(Api& api) {
  api.route("POST", "/panal/ingress/preview",
            [&api](Call& call) { return handle_ingress_preview(api.deps(), call); });
}

}  // namespace panal
