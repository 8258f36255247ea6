#include "api/http_ingress/report.h"

#include <algorithm>

#include "agent/fact_source.h"
#include "agent/http_ingress/container_routes.h"
#include "agent/http_ingress/node_ingress.h"
#include "api/body.h"
#include "ca/hosts/user_requests.h"
#include "model/ingress_settings_json.h"
#include "model/traefik_facts.h"
#include "node/swarm_node.h"
#include "swarm/http_ingress/auth_services.h"
#include "swarm/http_ingress/report.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/http_ingress/traefik_instance.h"
#include "swarm/http_ingress/upstreams.h"
#include "swarm/verdict/findings.h"

namespace panal {

static constexpr size_t kMaxRemoteRoutes = 500;
static constexpr Duration kPreviewLookupTime = 10s;

// Returns the failing routes of standalone containers on the ready nodes other than `own_node_id`.
static std::vector<RouteReport> report_remote_routes(const Store& store, const IngressStatusMap& statuses,
                                                     const std::string& own_node_id) {
  std::vector<RouteReport> routes;
  for (const auto& [id, status] : statuses) {
    const Node* node = store.node(id);
    if (id == own_node_id || !node || node->state != NodeState::kReady) continue;
    for (const FailingRoute& route : status.container_routes) {
      if (routes.size() == kMaxRemoteRoutes) return routes;
      routes.push_back({.host = route.host,
                        .path = route.path,
                        .label = route.label,
                        .service = route.source,
                        .serving_nodes = 1,
                        .expected_nodes = 1,
                        .certificate = route.certificate,
                        .expires = route.expires,
                        .error = route.error,
                        .certificate_error = route.certificate_error,
                        .port = route.port,
                        .certificate_error_cause = route.certificate_error_cause,
                        .node = node->description.hostname});
      if (route.lacks_container) routes.back().caused_by = {container_subject(id, route.source)};
    }
  }
  return routes;
}

// Reports the routes of all services with the state of the nodes' proxies, or with a note if that is unknown.
static Task<IngressReport> report_swarm_routes(ApiDeps& deps, ManagerPtr manager) {
  using enum IngressStatuses::Select;
  const bool has_service_routes = has_swarm_routes(manager->store());
  const IngressStatuses::Select select = has_service_routes ? kAll : kWithProblems;
  const auto statuses = co_await manager->ingress_statuses().list(select);
  IngressReport report;
  if (has_service_routes) {
    report =
        report_service_routes(manager->store(), statuses.value_or(IngressStatusMap{}), deps.loop.wall_now());
    report.knows_proxies = statuses.has_value();
    if (!statuses)
      report.notes.push_back("The state of the proxies is unknown: " + statuses.error().message + ".");
  }
  if (statuses)
    report.remote_routes = report_remote_routes(manager->store(), *statuses, deps.swarm.node_id());
  co_return report;
}

// Adds the routes of this node's standalone containers, and the error of its proxy.
static void add_local_routes(ApiDeps& deps, NodeIngress& ingress, IngressReport& report) {
  const IngressStatus& status = ingress.status();
  const std::string& node = deps.system_info.node_name;
  // On a manager, the swarm's report may already have this node's error.
  if (!status.error.empty() && !std::ranges::count(report.proxy_errors, node, &ProxyReport::node))
    report.proxy_errors.push_back({node, status.error, deps.swarm.is_member()});

  const IngressSettings& settings = ingress.routes().settings();
  const std::string engine = read_traefik_facts(settings.traefik_options).other_engine;
  if (settings.traefik_labels && !engine.empty())
    report.notes.push_back(
        "Only Traefik's node has its single addresses and further ports. To move them to this node, run "
        "`panal ingress traefik on --set container:listener=" +
        engine + "`.");

  bool has_service_routes = false;
  for (const HttpRoute& route : ingress.routes().routes()) {
    // A local route belongs to a standalone container. Managers report the others.
    const bool is_local = ingress.routes().is_local(route);
    const auto problem = std::ranges::find(status.problems, route.id, &RouteProblem::route_id);
    const bool has_problem = problem != status.problems.end();
    if (has_problem && (is_local || !deps.swarm.manager()))
      report.rejected_routes.push_back({node, problem->route, problem->error});
    has_service_routes |= !is_local;
  }
  std::ranges::move(report_local_routes(ingress, status, deps.swarm.node_id(), deps.loop.wall_now()),
                    std::back_inserter(report.routes));
  if (has_service_routes && !deps.swarm.manager())
    report.notes.emplace_back(
        "This node also serves the routes of services. Run `panal ingress ls` on a manager to list them.");
}

Task<IngressReport> collect_ingress_report(ApiDeps& deps) {
  IngressReport report;
  if (const ManagerPtr manager = deps.swarm.manager()) report = co_await report_swarm_routes(deps, manager);
  if (NodeIngress* ingress = deps.swarm.executor().ingress) add_local_routes(deps, *ingress, report);
  std::ranges::sort(report.routes, {}, [](const RouteReport& r) {
    return std::tie(r.host, r.path, r.label, r.service, r.port);
  });
  co_return report;
}

namespace {

// How the closed ports of a route's standalone containers affect it.
struct LocalRoutePorts {
  bool may_be_closed = false;
  std::string error = {};  // once the grace period has ended
};

}  // namespace

// Has the routes of this node's containers with a closed port, by their source and label.
static std::map<std::pair<std::string, std::string>, LocalRoutePorts> judge_local_route_ports(
    SwarmNode& swarm) {
  std::map<std::pair<std::string, std::string>, LocalRoutePorts> routes;
  NodeIngress* ingress = swarm.executor().ingress;
  const NodeFacts* facts = swarm.facts() ? swarm.facts()->current() : nullptr;
  if (!ingress || !facts) return routes;
  for (const ContainerFacts& container : facts->containers) {
    const std::optional<PortFault> fault = find_port_fault(container);
    if (!fault || container.routed_ports.empty()) continue;
    const std::string source = route_source_name(container);
    for (const HttpRoute& route : ingress->routes().routes()) {
      if (!ingress->routes().is_local(route) || route.source_name != source || !route.has_servers ||
          !route.upstreams.empty())
        continue;
      // The facts do not say which of several routed ports is the image's own.
      const bool uses_only_port = route.port == 0 && container.routed_ports.size() == 1;
      const uint16_t port = uses_only_port ? container.routed_ports.front() : route.port;
      const bool is_closed = std::ranges::count(fault->closed, port) > 0;
      LocalRoutePorts& ports = routes[{source, route.label}];
      ports.may_be_closed |= is_closed || port == 0;
      if (is_closed && fault->is_overdue) ports.error = describe_port_fault(*fault, "container");
    }
  }
  return routes;
}

void mark_routes_with_open_ports(ApiDeps& deps, const WorkloadFindings& findings, IngressReport& report) {
  const auto local_routes = judge_local_route_ports(deps.swarm);
  for (RouteReport& route : report.routes) {
    if (const auto found = findings.ports.find(route.service_id); found != findings.ports.end()) {
      const ServicePorts& ports = found->second;
      route.avoids_closed_port = ports.fault && std::ranges::count(ports.routes, route.label) == 0;
    } else if (const auto local = local_routes.find({route.service, route.label});
               route.service_id.empty() && local != local_routes.end()) {
      route.avoids_closed_port = !local->second.may_be_closed;
    }
  }
}

// collect_ingress_report() leaves these errors out, because the list of problems has them as the workload's.
static Task<void> add_closed_port_errors(ApiDeps& deps, IngressReport& report) {
  WorkloadFindings findings;
  if (const ManagerPtr manager = deps.swarm.manager(); manager && !report.routes.empty())
    findings = co_await manager->findings().find({});
  const auto local_routes = judge_local_route_ports(deps.swarm);
  for (RouteReport& route : report.routes) {
    if (!route.error.empty()) continue;
    if (const auto found = findings.ports.find(route.service_id); found != findings.ports.end()) {
      const ServicePorts& ports = found->second;
      if (ports.is_failing() && std::ranges::count(ports.routes, route.label) > 0)
        route.error = describe_port_fault(*ports.fault, "task");
    } else if (const auto local = local_routes.find({route.service, route.label});
               route.service_id.empty() && local != local_routes.end()) {
      route.error = local->second.error;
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

// Sets the error of each route that names a server for which this node finds no address.
static Task<void> check_upstream_names(ApiDeps& deps, const IngressSettings& settings, ProxyHost& host,
                                       std::span<HttpRoute> routes) {
  const MonoTime deadline = deps.loop.now() + kPreviewLookupTime;
  UpstreamAddresses resolved;
  for (HttpRoute& route : routes) {
    std::vector<HttpRoute> backends = auth_backends(std::span(&route, 1));
    backends.push_back(route);
    const UpstreamNames names = find_upstream_names(deps.containers, deps.networks, backends, settings);
    for (const auto& [name, addresses] : names.containers) {
      // A stopped container fails behind Traefik, too.
      if (addresses || addresses.error().code == Code::kUnavailable) continue;
      if (addresses.error().code == Code::kUnsupported)
        route.warnings.push_back(addresses.error().message);
      else
        route.error = addresses.error().message;
    }
    for (const std::string& name : names.others) {
      if (!resolved.contains(name) && deps.loop.now() < deadline)
        resolved.emplace(name, co_await resolve_upstream(host, name));
      if (!resolved.contains(name))
        route.warnings.push_back("the name " + name + " was not checked, because the name server is slow");
      else if (!resolved.at(name))
        route.error = resolved.at(name).error().message;
    }
  }
}

// Every node serves a route of the swarm, and has its own host, bridges and standalone containers.
static void warn_of_local_upstreams(ApiDeps& deps, const IngressSettings& settings, HttpRoute& route) {
  if (route.source_id.starts_with(kContainerSourcePrefix)) return;
  std::vector<HttpRoute> backends = auth_backends(std::span(&route, 1));
  backends.push_back(route);
  const UpstreamNames names = find_upstream_names(deps.containers, deps.networks, backends, settings);
  std::set<std::string> gateways = {kHostGatewayName};
  for (const auto& [id, network] : deps.networks.all())
    for (const auto& pool : network.pools)
      if (network.driver == "bridge") gateways.insert(pool.gateway);
  for (const HttpRoute& backend : backends)
    for (const RouteUpstream& upstream : backend.upstreams)
      if (gateways.contains(upstream.host) ||
          names.containers.contains(upstream_container_key(backend, upstream.host)))
        route.warnings.push_back(
            "each node sends its requests to its own " + upstream.host +
            ": to reach a port of one node, add `--set host:NAME=NODE_ADDRESS` for the host in the URL");
}

// Lets the preview show the host's network for a route whose URL names this node.
static Result<> mark_routes_to_host(ApiDeps& deps, std::span<HttpRoute> routes) {
  TRY(const auto addresses, deps.networks.kernel().host_addresses());
  std::set<std::string> own = {kHostGatewayName};
  for (const auto& [interface, address] : addresses) own.insert(address.substr(0, address.find('/')));
  for (HttpRoute& route : routes)
    for (const RouteUpstream& upstream : route.upstreams)
      if (own.contains(upstream.host)) route.network_id = kHostRouteNetwork;
  return {};
}

// Returns the gateways of the proxy's network, or those that it would get if the proxy started now.
static std::vector<std::string> find_proxy_gateways(ApiDeps& deps) {
  std::vector<std::string> gateways;
  if (const auto bridge = deps.networks.find(kProxyBridge)) {
    for (const IpamPool& pool : (*bridge)->pools) gateways.push_back(pool.gateway);
  } else {
    std::vector<SubnetPool> pools;
    for (const auto& [base, size] : deps.system_info.address_pools)
      if (const auto subnet = parse_subnet(base)) pools.push_back({*subnet, size});
    const SubnetAllocator allocator(deps.entropy, deps.networks.kernel(), deps.networks.registry(),
                                    pools.empty() ? default_subnet_pools() : pools);
    Network network;
    network.driver = "bridge";
    network.enable_ipv6 = deps.networks.kernel().has_ipv6();
    if (!allocator.choose_subnets(network)) return {};
    for (const IpamPool& pool : network.pools) gateways.push_back(pool.gateway);
  }
  std::ranges::stable_sort(gateways, {}, [](const std::string& address) { return is_ipv6_address(address); });
  return gateways;
}

// Reports the routes that other settings would yield, and changes nothing.
static Task<Result<>> handle_ingress_preview(ApiDeps& deps, Call& call) {
  CO_TRY(const IngressSettings settings, co_await read_body_as<IngressSettings>(call));
  CO_TRYV(check_traefik_options_size(settings.traefik_options));
  std::vector<RouteSource> sources;
  if (const ManagerPtr manager = deps.swarm.manager()) {
    CO_TRYV(co_await manager->catch_up());
    CO_TRYV(check_traefik_routes_fit(manager->store(), settings));
    sources = route_sources(manager->store(), settings);
  }
  ContainerRoutes local = collect_container_routes(deps.containers, deps.images, deps.networks, settings);
  std::ranges::move(local.sources, std::back_inserter(sources));
  std::vector<HttpRoute> routes = resolve_routes(sources, settings);
  if (NodeIngress* ingress = deps.swarm.executor().ingress)
    co_await check_upstream_names(deps, settings, ingress->host(), routes);
  if (const ManagerPtr manager = deps.swarm.manager(); manager && manager->store().nodes.size() > 1)
    for (HttpRoute& route : routes) warn_of_local_upstreams(deps, settings, route);
  CO_TRYV(mark_routes_to_host(deps, routes));
  IngressReport preview = preview_routes(routes);
  preview.proxy_gateways = find_proxy_gateways(deps);
  preview.has_default_certificate = serves_default_certificate(settings);
  co_return co_await call.reply(200, encode_json(preview));
}

void add_ingress_report_routes(Api& api) {
  api.route("GET", "/panal/ingress", Access::kOverview, handle_ingress_report);
  api.route("POST", "/panal/ingress/preview", Access::kAdmin, handle_ingress_preview);
}

}  // namespace panal
