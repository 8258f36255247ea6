#include "agent/http_ingress/node_ingress.h"

#include <algorithm>

#include "base/log.h"
#include "network/subnet.h"
#include "swarm/assignments.h"
#include "swarm/http_ingress/auth_services.h"
#include "swarm/http_ingress/report.h"
#include "swarm/http_ingress/traefik_instance.h"
#include "swarm/http_ingress/upstreams.h"
#include "swarm/http_ingress/values.h"
#include "swarm/local_ports.h"
#include "swarm/verdict/container_verdict.h"

namespace panal {

static constexpr Duration kMinProxyStartInterval = 1s;
static constexpr Duration kFailedStartRetryDelay = 4s;
static constexpr Duration kIngressRetryInterval = 1s;
static constexpr Duration kMaxIngressRetryDelay = 5s;
static constexpr Duration kDrainPollInterval = 50ms;
// A new proxy waits this long for its networks before it listens. Clients try another node after a refused
// connection, but not after a 503.
static constexpr Duration kFirstConnectTimeout = 2s;
// The time for an acknowledgement to reach the leader after a hold.
static constexpr Duration kDrainHoldMargin = 1s;

NodeIngress::NodeIngress(Deps deps)
    : deps_(std::move(deps)),
      routes_(deps_.containers, deps_.images, deps_.networks, deps_.certificates),
      saved_routes_(deps_.containers.host_files(), deps_.dir),
      proxy_(deps_.loop, {deps_.containers, deps_.networks, deps_.host, deps_.dir}, proxy_callbacks()),
      networks_(deps_.loop, deps_.containers, deps_.networks, proxy_.container(), stop_, [this] { wake(); }),
      resolver_(deps_.loop, deps_.host, stop_, [this] { wake(); }),
      prober_(deps_.loop, deps_.host, stop_, [this] { wake(); }),
      addresses_({deps_.loop, deps_.containers, proxy_, routes_, targets_, stop_}) {
  deps_.certificates.on_served_changed = [this] {
    routes_.mark_stale();
    wake();
  };
  // An ACME order waits for this before the CA validates its HTTP-01 challenge.
  deps_.certificates.is_proxy_current = [this] {
    return status_.is_serving && !routes_.is_stale() && proxy_.config().is_current();
  };
  proxy_.container().adopt();
  deps_.networks.hooks().proxy = &addresses_;
}

// A new drain hold must reach the leader at once. A worker whose routes have changed needs another pass for
// its servers.
ProxyInstance::Callbacks NodeIngress::proxy_callbacks() {
  return {.on_drain_hold =
              [this] {
                ++report_version_;
                notify_agent();
              },
          .on_configured = [this] { needs_pass_ = true; },
          .is_pass_due = [this] { return needs_pass_; }};
}

Result<> NodeIngress::start() {
  TRYV(deps_.certificates.load());
  // The constructor has adopted the proxy that an earlier daemon left running.
  if (proxy_.container().is_running()) reset_proxy_state();
  // A proxy that outlived the last daemon serves the swarm's routes, which no manager has sent again yet.
  if (proxy_.container().is_running() && tables_index_ == 0 && deps_.networks.is_in_swarm()) restore_routes();
  scope_.spawn(run());
  return {};
}

// Loads the swarm routes that the previous daemon saved. If that fails, keeps_configuration() becomes true
// for an intact proxy.
void NodeIngress::restore_routes() {
  auto saved = saved_routes_.load();
  lacks_routes_ = !saved;
  if (saved)
    routes_.restore(std::move(*saved));
  else
    log::warn("the ingress proxy keeps its configuration until a manager responds",
              {{"error", saved.error().message}});
}

void NodeIngress::wake() {
  needs_pass_ = true;
  wake_.notify(deps_.loop);
}

// ---- Inputs

void NodeIngress::on_tables_changed(const RouteTables& tables) {
  const bool is_local = has_local_ports(tables.assignments, tables.node_id);
  if (std::exchange(has_local_ports_, is_local) != is_local) wake();
  // Saved tables have no routes. The agent applies them whenever it starts, for example after
  // --force-new-cluster. The empty tables after leaving the swarm do remove the routes.
  if (!tables.assignments.is_from_leader() && deps_.networks.is_in_swarm()) return;
  tables_index_ = tables.assignments.index;
  lacks_routes_ = false;
  if (proxy_.container().is_running()) {
    std::set<std::string_view> task_ids;
    for (const ClusterTask& task : tables.assignments.tasks) task_ids.insert(task.meta.id);
    networks_.set_assigned_tasks(task_ids);
  }
  // A proxy needs a pass even if its routes are the same, because ack_limit() must follow the new index.
  if (routes_.set_tables(tables) || proxy_.container().live()) wake();
}

void NodeIngress::on_container_changed(const Container& container) {
  if (routes_.on_container_changed(container) || container.is_system) wake();
}

// ---- Reconciling

// Runs passes until stop(). The delay after a failed pass grows with each failure. If something has requested
// another pass in the meantime, that one follows without a delay.
Task<void> NodeIngress::run() {
  Duration retry_delay{};
  while (!stop_.is_cancelled()) {
    needs_pass_ = false;
    const auto result = co_await reconcile();
    if (stop_.is_cancelled()) break;
    retry_delay = result ? Duration{} : std::min(retry_delay + kIngressRetryInterval, kMaxIngressRetryDelay);
    update_status(result);
    notify_agent();
    if (needs_pass_)
      co_await deps_.loop.yield();
    else
      (void)co_await wake_.wait(deps_.loop, result ? time_to_next_pass() : retry_delay, &stop_);
  }
}

// Returns true while an adopted proxy serves swarm routes that this daemon could not restore. Any change to
// its configuration would remove those routes.
bool NodeIngress::keeps_configuration() const {
  return lacks_routes_ && proxy_.container().is_intact() && deps_.networks.is_in_swarm();
}

static std::map<uint16_t, std::vector<std::string>> trusted_ranges_by_port(std::span<const HttpRoute> routes,
                                                                           const IngressSettings& settings) {
  std::map<uint16_t, std::vector<std::string>> by_port = {{80, {}}, {443, {}}};
  for (const HttpRoute& route : routes)
    if (route.entry_port != 0) by_port.try_emplace(route.entry_port);
  for (auto& [port, ranges] : by_port) ranges = trusted_ranges_on(port, settings);
  return by_port;
}

// The proxy may be on more networks than Traefik was, and those must not reach its unpublished ports
// or those on the host's loopback interface. The host's own connections come from a gateway.
static std::map<uint16_t, std::vector<std::string>> clients_by_port(const Networks& networks,
                                                                    const IngressSettings& settings) {
  if (!settings.traefik_labels) return {};
  const TraefikOptions& options = settings.traefik_options;
  const std::vector<std::string> names = read_traefik_facts(options).networks;
  std::map<uint16_t, std::vector<std::string>> by_port;
  for (const auto& [name, address] : served_entry_points(options)) {
    if (address.is_published && (address.ips.empty() || !std::ranges::all_of(address.ips, is_loopback_ip)))
      continue;
    std::vector<std::string>& clients = by_port[address.port];
    for (const auto& [id, network] : networks.all())
      for (const IpamPool& pool : network.pools) {
        if (std::ranges::count(names, network.name) > 0) clients.push_back(pool.subnet);
        if (address.is_published && network.driver == "bridge") clients.push_back(pool.gateway);
      }
    std::erase(clients, "");
  }
  return by_port;
}

// Closes the proxy's ports to other machines if the node roams. While a swarm's node does not know that, the
// filter of the previous daemon stays.
static Task<Result<>> update_local_ports(const NodeIngress::Deps& deps, const ProxyContainer& proxy,
                                         std::optional<bool> is_local) {
  if (!is_local && deps.networks.is_in_swarm()) co_return Result<>{};
  HostPortSet ports;
  if (is_local.value_or(false))
    for (const ProxyPort& port : proxy.published_ports()) ports.emplace("tcp", port.port);
  co_return co_await deps.filters.set_local_ports(PacketFilters::PortOwner::kProxy, std::move(ports));
}

// Runs one pass, which starts, updates or removes the proxy so that it serves the current routes.
Task<Result<>> NodeIngress::reconcile() {
  if (keeps_configuration())
    co_return co_await update_local_ports(deps_, proxy_.container(), has_local_ports_);
  lacks_routes_ = false;
  if (deps_.loop.now() >= next_secret_check_at_) {
    next_secret_check_at_ = deps_.loop.now() + kProxyFileCheckInterval;
    routes_.expire_secret_files();
  }
  // New tables may arrive while this pass is suspended, so it keeps the index that its routes are derived
  // from.
  const uint64_t index = tables_index_;
  routes_.update();
  trusted_cas_.update(routes_.backends(), deps_.host, deps_.loop.now());
  // A node without routes runs no proxy.
  if (routes_.routes().empty()) {
    targets_ = {};
    prober_.probe("", {}, {});
    co_await resolver_.resolve({});
    networks_.reconcile({}, {});
    CO_TRYV(co_await proxy_.container().remove());
    co_return co_await update_local_ports(deps_, proxy_.container(), has_local_ports_);
  }

  const auto started = co_await ensure_proxy();
  CO_TRYV(co_await update_local_ports(deps_, proxy_.container(),
                                      has_local_ports_));  // A new proxy does not listen yet.
  CO_TRYV(started);
  // Saving comes first, so that the next daemon never takes the proxy back to older routes.
  if (const auto saved = saved_routes_.save(routes_.swarm()); !saved)
    log::debug("failed to save the ingress routes", {{"error", saved.error().message}});
  const IngressSettings& settings = deps_.certificates.settings();
  proxy_.config().set_desired(
      {routes_.backends(), routes_.certificates(), settings.trusted_ranges, settings.proxy_protocol_ranges,
       settings.access_log, trusted_ranges_by_port(routes_.routes(), settings),
       clients_by_port(deps_.networks, routes_.settings()), serves_default_certificate(routes_.settings()),
       routes_.hosts_with_tls_options(), trusted_cas_.pem()});
  // The servers come first, because a worker can no longer be changed once a reload has replaced it.
  const auto updated = co_await update_servers(index);
  update_networks();
  notify_agent();
  // Until the servers are known, the filter may be missing, and the proxy must not listen.
  if (!proxy_.servers().is_known()) co_return updated;
  // If the servers could not be changed through the socket, a reload replaces them.
  if (!updated) proxy_.request_repair();
  CO_TRYV(co_await configure_proxy());
  if (proxy_.config().has_current_routes()) applied_routes_ = routes_.digests();
  if (proxy_.config().has_current_routes() && drain_hold() == 0s)
    CO_TRYV(co_await proxy_.container().remove_secondary());
  co_return updated;
}

// Returns the address of "host-gateway", on which servers expect containers, or else that of the proxy's
// bridge.
static Result<std::vector<std::string>> find_host_address(const Networks& networks) {
  std::vector<std::string> gateways = networks.host_gateways();
  if (const auto bridge = networks.find(kProxyBridge))
    for (const auto& pool : (*bridge)->pools) gateways.push_back(pool.gateway);
  const auto found = std::ranges::find_if(gateways, is_upstream_address);
  if (found == gateways.end()) return fail(Code::kNotFound, "the host has no IPv4 address on a bridge");
  return std::vector{*found};
}

// Removes the servers that are the proxy itself, which a test connection would find healthy.
static void remove_looping_servers(Networks& networks, const ProxyPorts& ports,
                                   std::span<const HttpRoute> routes, RouteTargets& targets) {
  const auto is_proxy = [&](const ProxyTarget& target) {
    if (!ports.contains({target.port}) && !ports.contains({target.port, "0.0.0.0"}))
      return ports.contains({target.port, target.address});
    const auto addresses = networks.kernel().host_addresses();
    return addresses && std::ranges::any_of(*addresses, [&target](const auto& entry) {
             return entry.second.substr(0, entry.second.find('/')) == target.address;
           });
  };
  for (const HttpRoute& route : routes) {
    const auto loops = [&](const ProxyServer& server) {
      return is_proxy(server.target) && loops_through(route, server.target.port, routes);
    };
    if (is_external(route) && std::erase_if(targets.servers[route.id], loops) > 0)
      targets.errors[route.id] =
          "its server is the proxy itself: name the application's own address and port";
  }
}

// Gives the proxy and the packet filter the servers of the current routes. `index` is that of the tables
// from which the routes are derived.
Task<Result<>> NodeIngress::update_servers(uint64_t index) {
  UpstreamAddresses addresses = routes_.upstream_names().containers;
  addresses.merge(co_await resolver_.resolve(routes_.upstream_names().others));
  addresses[kHostGatewayName] = find_host_address(deps_.networks);
  // Read the proxy's current servers first. The targets are updated even if that fails, because the
  // configuration and the status use them.
  auto refreshed = co_await proxy_.refresh_servers();
  targets_ = find_route_targets(routes_.backends(), routes_.endpoints(), networks_.connected(),
                                proxy_.servers_in_use(), addresses);
  remove_looping_servers(deps_.networks, proxy_.container().published_ports(), routes_.routes(), targets_);
  trusted_cas_.remove_unverifiable_servers(routes_.backends(), targets_);
  if (!refreshed) co_return refreshed;

  // While a removed task still serves, the index stays behind, so the node does not acknowledge its removal.
  if (!targets_.keeps_removed_task) served_index_ = index;
  CO_TRYV(co_await proxy_.update_servers(targets_.servers, served_index_));

  prober_.probe(proxy_.container().namespace_path(), routes_.backends(), targets_.servers);
  co_return Result<>{};
}

// Passes to ProxyNetworks the networks that the proxy must join or must not leave yet. Leaving a network
// cuts the connections on it, including those of a route that has just been removed.
void NodeIngress::update_networks() {
  std::set<std::string> kept = occupied_networks(routes_.endpoints());
  if (proxy_.servers().tracker().is_draining()) {
    const std::vector<std::string>& up_to_date = routes_.endpoints().up_to_date_networks;
    kept.insert(up_to_date.begin(), up_to_date.end());
  }
  // The host's address is on the default bridge, so the connections to the host may use that one.
  if (const auto bridge = deps_.networks.find("bridge");
      bridge && std::ranges::any_of(routes_.backends(), is_external))
    kept.insert((*bridge)->id);
  networks_.reconcile(routes_.networks(), std::move(kept));
}

// Replaces the proxy's container unless it is intact and has its ports. It waits if the last attempt was too
// recent.
Task<Result<>> NodeIngress::ensure_proxy() {
  ProxyContainer& container = proxy_.container();
  const ProxyPorts ports =
      desired_proxy_ports(routes_.routes(), routes_.settings(), container.published_ports());
  if (container.is_intact() && !container.needs_other_ports(ports)) co_return Result<>{};
  if (container.is_intact())
    log::info("replacing the ingress proxy, because its ports have changed");
  else if (const LivePtr& live = container.live(); live && status_.is_serving)
    log::warn("the ingress proxy has exited or was modified; starting a new one",
              {{"exit_code", live->record.state.exit_code}});
  if (deps_.loop.now() < next_start_at_) co_await deps_.loop.sleep(next_start_at_ - deps_.loop.now());
  if (stop_.is_cancelled()) co_return fail(Code::kCancelled, "the daemon is shutting down");
  next_start_at_ = deps_.loop.now() + kMinProxyStartInterval;
  const auto started = co_await container.start(ports);
  if (!started && started.error().is(kProxyStartFailed)) next_start_at_ += kFailedStartRetryDelay;
  if (!started) co_return started;
  reset_proxy_state();
  co_return Result<>{};
}

void NodeIngress::reset_proxy_state() {
  saved_routes_.reset();
  proxy_.reset();
  applied_routes_.clear();
  started_at_ = deps_.loop.now();
}

Task<Result<>> NodeIngress::configure_proxy() {
  // The first reload opens the ports. It waits up to kFirstConnectTimeout until the proxy has joined its
  // networks and no further pass is due, so that the first requests find servers.
  const bool awaits_servers = !proxy_.config().is_listening() && (!networks_.is_settled() || needs_pass_) &&
                              deps_.loop.now() < started_at_ + kFirstConnectTimeout;
  co_return co_await proxy_.configure(targets_.servers, /*may_reload=*/!awaits_servers);
}

// Returns the delay after a successful pass, or nullopt if no pass is needed until wake() is called.
std::optional<Duration> NodeIngress::time_to_next_pass() const {
  if (!proxy_.container().live() || keeps_configuration()) return std::nullopt;
  if (proxy_.servers().tracker().is_draining() || proxy_.config().needs_reload()) return kDrainPollInterval;
  return networks_.has_errors() ? kIngressRetryInterval : kProxyFileCheckInterval;
}

// ---- Reporting

// Rebuilds status() from the result of a pass and the problems of the routes, and logs each new error.
void NodeIngress::update_status(const Result<>& result) {
  IngressStatus status{.is_serving = proxy_.container().is_running() && proxy_.config().is_listening()};
  deps_.certificates.set_proxy_serving(status.is_serving);
  if (status.is_serving) status.applied_routes = applied_routes_;
  status.has_port_conflict = proxy_.container().has_port_conflict();
  status.error = result ? proxy_.container().port_error() : result.error().message;
  if (proxy_.container().is_running()) status.problems = proxy_.config().problems();
  const auto server_error = [this](const std::string& id) {
    return targets_.errors.contains(id) ? targets_.errors.at(id) : prober_.error(id);
  };
  for (const HttpRoute& route : routes_.routes()) {
    std::string error = networks_.error(route.network_id);
    if (error.empty()) error = server_error(route.id);
    if (status.is_serving && proxy_.container().lacks_port(route.entry_port))
      error = "the proxy cannot listen on port " + std::to_string(route.entry_port);
    for (const HttpRoute& auth : auth_backends(std::span(&route, 1)))
      if (const std::string cause = server_error(auth.id); !cause.empty()) error = "forwardauth: " + cause;
    if (targets_.routes_without_port.contains(route.id))
      error = "the container does not expose exactly one TCP port: set the port in the label";
    // The managers find the errors in the labels of services themselves.
    const bool is_stored_site =
        route.source_id == kTraefikSource && (!route.upstreams.empty() || !route.traefik_service.empty());
    if ((is_stored_site || routes_.has_running_standalone_container(route)) && !route.error.empty())
      error = route.error;
    if (!error.empty()) status.problems.push_back({route.id, describe_route(route), std::move(error)});
  }
  status.container_routes =
      select_failing_routes(report_local_routes(*this, status, /*node_id=*/"", deps_.loop.wall_now()));
  if (status == status_) return;

  if (!status.error.empty() && status.error != status_.error)
    log::warn("the HTTP ingress does not work on this node", {{"error", status.error}});
  for (const RouteProblem& problem : status.problems)
    if (std::ranges::count(status_.problems, problem) == 0)
      log::warn("failed to serve a route", {{"route", problem.route}, {"error", problem.error}});
  status_ = std::move(status);
  ++report_version_;
}

void NodeIngress::notify_agent() {
  const std::pair current(report_version_, ack_limit());
  if (std::exchange(last_notified_, current) != current) changed.emit();
}

// Without a running proxy, there is no limit.
uint64_t NodeIngress::ack_limit() const {
  return proxy_.container().is_running() ? proxy_.servers().tracker().drained_index() : UINT64_MAX;
}

bool NodeIngress::may_forward_to(const std::string& task_id) const {
  if (!proxy_.container().is_running()) return false;
  // Until its servers have been read, the proxy may have any task.
  return !proxy_.servers().is_known() ||
         std::ranges::count(proxy_.servers_in_use(), task_id, &ProxyServer::task_id) > 0;
}

Duration NodeIngress::drain_hold() const {
  if (!proxy_.container().is_running()) return {};
  const Duration left = proxy_.servers().tracker().old_worker_time_left(deps_.loop.now());
  return left > 0s ? left + kDrainHoldMargin : Duration{};
}

size_t NodeIngress::server_count(const std::string& route_id) const {
  const auto servers = targets_.servers.find(route_id);
  return servers == targets_.servers.end() ? 0 : servers->second.size();
}

Task<std::vector<RouteMetrics>> NodeIngress::metrics() {
  std::vector<RouteMetrics> metrics;
  if (!status_.is_serving) co_return metrics;
  const auto stats = co_await proxy_.route_stats();
  if (!stats) co_return metrics;

  for (const HttpRoute& route : routes_.routes()) {
    const auto stat = stats->find(route.id);
    if (stat == stats->end()) continue;
    metrics.push_back({describe_route(route), route.source_name, route.label, stat->second.counts,
                       stat->second.response_time_ms, server_count(route.id)});
  }
  co_return metrics;
}

// Only the managers know the state of such a certificate. They report it with the swarm's route.
static void mark_swarm_certificates(std::span<const ServedCertificate> certificates, const HttpRoute& route,
                                    std::span<RouteReport> entries) {
  for (RouteReport& entry : entries) {
    const bool is_pattern =
        (entry.host == "*" || entry.host.starts_with('~')) && !route.pattern_certificates.empty();
    const std::string name =
        is_pattern ? route.pattern_certificates.begin()->first : certificate_name(route, entry.host);
    if (entry.certificate == "off" ||
        !std::ranges::binary_search(certificates, name, {}, &ServedCertificate::host))
      continue;
    entry.certificate = "swarm";
    entry.expires.clear();
    entry.certificate_error.clear();
  }
}

// Counts the servers that the route would have if the proxy ran.
static size_t count_waiting_servers(const RouteEndpoints& endpoints, const HttpRoute& route) {
  if (!route.upstreams.empty()) return route.is_suspended ? 0 : route.upstreams.size();
  const auto source = endpoints.by_source.find(route.source_id);
  if (source == endpoints.by_source.end() || !source->second.contains(route.network_id)) return 0;
  return static_cast<size_t>(
      std::ranges::count_if(source->second.at(route.network_id), &RouteEndpoint::is_serving));
}

std::vector<RouteReport> report_local_routes(NodeIngress& ingress, const IngressStatus& status,
                                             const std::string& node_id, WallTime now) {
  const auto count_servers = [&](const HttpRoute& route) {
    return status.is_serving || status.error.empty()
               ? ingress.server_count(route.id)
               : count_waiting_servers(ingress.routes().endpoints(), route);
  };
  IngressReport report;
  for (const HttpRoute& route : ingress.routes().routes()) {
    if (!ingress.routes().is_local(route)) continue;
    const auto problem = std::ranges::find(status.problems, route.id, &RouteProblem::route_id);
    const bool has_problem = problem != status.problems.end();
    // Only this node serves the route of a standalone container.
    RouteReport common{.tasks = count_servers(route),
                       .serving_nodes = status.is_serving && !has_problem ? 1u : 0u,
                       .expected_nodes = 1,
                       .error = has_problem ? problem->error : "",
                       .is_rejected = has_problem,
                       .is_stopped = ingress.routes().is_stopped(route)};
    for (const HttpRoute& auth : auth_backends(std::span(&route, 1)))
      if (!has_problem && count_servers(auth) == 0) common.error = kAuthServiceNotReady;
    if (route.has_servers && common.tasks == 0 && common.error.empty())
      common.caused_by = {container_subject(node_id, route.source_name)};
    add_route_reports(route, std::move(common), ingress.local_certificates().hosts(), now, report);
    mark_swarm_certificates(ingress.routes().swarm_certificates(), route,
                            std::span(report.routes).last(route.matches.size()));
  }
  return std::move(report.routes);
}

}  // namespace panal
