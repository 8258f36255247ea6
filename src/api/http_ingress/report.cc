#include "api/http_ingress/report.h"

#include <algorithm>

#include "agent/http_ingress/container_routes.h"
#include "agent/http_ingress/node_ingress.h"
#include "api/body.h"
#include "model/ingress_settings_json.h"
#include "node/swarm_node.h"
#include "swarm/http_ingress/auth_services.h"
#include "swarm/http_ingress/report.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"

namespace panal {

// Reports the routes of all services with the state of the nodes' proxies, or with a note if that is unknown.
static Task<IngressReport> report_swarm_routes(ApiDeps& deps, ManagerPtr manager) {
  if (routed_services(manager->store()).empty()) co_return IngressReport{};
  const auto statuses = co_await manager->ingress_statuses().list(IngressStatuses::Select::kAll);
  IngressReport report =
      report_service_routes(manager->store(), statuses.value_or(IngressStatusMap{}), deps.loop.wall_now());
  report.knows_proxies = statuses.has_value();
  if (!statuses)
    report.notes.push_back("The state of the proxies is unknown: " + statuses.error().message + ".");
  co_return report;
}

// Adds the routes of this node's standalone containers, and the error of its proxy.
static void add_local_routes(ApiDeps& deps, NodeIngress& ingress, IngressReport& report) {
  const IngressStatus& status = ingress.status();
  const std::string& node = deps.system_info.node_name;
  // On a manager, the swarm's report may already have this node's error.
  if (!status.error.empty() && !std::ranges::count(report.proxy_errors, node, &ProxyReport::node))
    report.proxy_errors.push_back({node, status.error});

  bool has_service_routes = false;
  for (const HttpRoute& route : ingress.routes().routes()) {
    // A local route belongs to a standalone container. Managers report the others.
    const bool is_local = ingress.routes().is_local(route);
    const auto problem = std::ranges::find(status.problems, route.id, &RouteProblem::route_id);
    const bool has_problem = problem != status.problems.end();
    if (has_problem && (is_local || !deps.swarm.manager()))
      report.rejected_routes.push_back({node, problem->route, problem->error});
    if (!is_local) {
      has_service_routes = true;
      continue;
    }
    // Only this node serves the route of a standalone container.
    RouteReport common{.tasks = ingress.server_count(route.id),
                       .serving_nodes = status.is_serving && !has_problem ? 1u : 0u,
                       .expected_nodes = 1,
                       .error = has_problem ? problem->error : "",
                       .is_rejected = has_problem};
    for (const HttpRoute& auth : auth_backends(std::span(&route, 1)))
      if (!has_problem && ingress.server_count(auth.id) == 0) common.error = kAuthServiceNotReady;
    add_route_reports(route, std::move(common), ingress.local_certificates().hosts(), deps.loop.wall_now(),
                      report);
  }
  if (has_service_routes && !deps.swarm.manager())
    report.notes.emplace_back(
        "This node also serves the routes of services. Run `panal ingress ls` on a manager to list them.");
}

Task<IngressReport> collect_ingress_report(ApiDeps& deps) {
  IngressReport report;
  if (const ManagerPtr manager = deps.swarm.manager()) report = co_await report_swarm_routes(deps, manager);
  if (NodeIngress* ingress = deps.swarm.executor().ingress) add_local_routes(deps, *ingress, report);
  std::ranges::sort(report.routes, {},
                    [](const RouteReport& r) { return std::tie(r.host, r.path, r.label, r.service); });
  co_return report;
}

static Task<Result<>> handle_ingress_report(ApiDeps& deps, Call& call) {
  // A manager without a leader still reports the routes that it knows.
  if (const ManagerPtr manager = deps.swarm.manager()) (void)co_await manager->catch_up();
  const IngressReport report = co_await collect_ingress_report(deps);
  co_return co_await call.reply(200, encode_json(report));
}

// Reports the routes that other settings would yield, and changes nothing.
static Task<Result<>> handle_ingress_preview(ApiDeps& deps, Call& call) {
  CO_TRY(const IngressSettings settings, co_await read_body_as<IngressSettings>(call));
  std::vector<RouteSource> sources;
  if (const ManagerPtr manager = deps.swarm.manager()) {
    CO_TRYV(co_await manager->catch_up());
    CO_TRYV(check_traefik_routes_fit(manager->store(), settings));
    sources = route_sources(manager->store(), settings);
  }
  ContainerRoutes local = collect_container_routes(deps.containers, deps.networks, settings);
  std::ranges::move(local.sources, std::back_inserter(sources));
  co_return co_await call.reply(200, encode_json(preview_routes(resolve_routes(sources, settings))));
}

void add_ingress_report_routes(Api& api) {
  api.route("GET", "/panal/ingress", Access::kOverview, handle_ingress_report);
  api.route("POST", "/panal/ingress/preview", Access::kAdmin, handle_ingress_preview);
}

}  // namespace panal
