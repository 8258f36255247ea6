#include "api/http_ingress/report.h"

#include <algorithm>

#include "agent/fact_source.h"
#include "agent/http_ingress/container_routes.h"
#include "agent/http_ingress/node_ingress.h"
#include "api/body.h"
#include "model/ingress_settings_json.h"
#include "node/swarm_node.h"
#include "swarm/http_ingress/auth_services.h"
#include "swarm/http_ingress/report.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/verdict/findings.h"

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
    if (route.has_servers && common.tasks == 0 && common.error.empty())
      common.caused_by = {container_subject(deps.swarm.node_id(), route.source_name)};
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

// Returns why the routes of this node's containers reach no listener, by their source and label.
static std::map<std::pair<std::string, std::string>, std::string> find_closed_local_routes(SwarmNode& swarm) {
  std::map<std::pair<std::string, std::string>, std::string> errors;
  NodeIngress* ingress = swarm.executor().ingress;
  const NodeFacts* facts = swarm.facts() ? swarm.facts()->current() : nullptr;
  if (!ingress || !facts) return errors;
  for (const ContainerFacts& container : facts->containers) {
    const std::optional<PortFault> fault = find_port_fault(container);
    if (!fault || !fault->is_overdue || container.routed_ports.empty()) continue;
    const std::string source = route_source_name(container);
    for (const HttpRoute& route : ingress->routes().routes()) {
      if (!ingress->routes().is_local(route) || route.source_name != source || !route.has_servers) continue;
      // The facts do not say which of several routed ports is the image's own.
      const bool uses_only_port = route.port == 0 && container.routed_ports.size() == 1;
      if (std::ranges::count(fault->closed, uses_only_port ? container.routed_ports.front() : route.port) > 0)
        errors[{source, route.label}] = describe_port_fault(*fault, "container");
    }
  }
  return errors;
}

// collect_ingress_report() leaves these errors out, because the list of problems has them as the workload's.
static Task<void> add_closed_port_errors(ApiDeps& deps, IngressReport& report) {
  WorkloadFindings findings;
  if (const ManagerPtr manager = deps.swarm.manager(); manager && !report.routes.empty())
    findings = co_await manager->findings().find({});
  const auto local_errors = find_closed_local_routes(deps.swarm);
  for (RouteReport& route : report.routes) {
    if (!route.error.empty()) continue;
    if (const auto found = findings.ports.find(route.service_id); found != findings.ports.end()) {
      const ServicePorts& ports = found->second;
      if (ports.is_failing() && std::ranges::count(ports.routes, route.label) > 0)
        route.error = describe_port_fault(*ports.fault, "task");
    } else if (const auto local = local_errors.find({route.service, route.label});
               route.service_id.empty() && local != local_errors.end()) {
      route.error = local->second;
    }
  }
}

static Task<Result<>> handle_ingress_report(ApiDeps& deps, Call& call) {
  // A manager without a leader still reports the routes that it knows.
  if (const ManagerPtr manager = deps.swarm.manager()) (void)co_await manager->catch_up();
  IngressReport report = co_await collect_ingress_report(deps);
  co_await add_closed_port_errors(deps, report);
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
