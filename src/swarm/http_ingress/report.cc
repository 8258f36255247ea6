#include "swarm/http_ingress/report.h"

#include <fmt/core.h>

#include <algorithm>
#include <unordered_map>

#include "base/text.h"
#include "base/time.h"
#include "model/cluster_state.h"
#include "model/traefik_facts.h"
#include "swarm/http_ingress/auth_services.h"
#include "swarm/http_ingress/route_digests.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/http_ingress/upstreams.h"
#include "swarm/http_ingress/values.h"
#include "swarm/scheduler/scheduler.h"

namespace panal {

static constexpr size_t kMaxProxyErrors = 100;
// Most providers publish a record sooner.
static constexpr Duration kLongDnsWait = 30s;

// Sets the entry's certificate source, expiry and error. `host` is null if it has no stored state yet. The
// source is "pending" until the host has a certificate.
static void describe_certificate(const HostCertificate* host, WallTime now, RouteReport& entry) {
  entry.certificate = "pending";
  if (!host) return;
  entry.certificate_error = certificate_error(*host);
  entry.certificate_error_cause = certificate_error_cause(*host);
  const IssuedCertificate& served = served_certificate(*host);
  if (served.empty()) return;
  entry.certificate = name_of(served_source(*host));
  entry.expires = rfc3339(served.not_after);
  if (served.not_after < now && entry.certificate_error.empty()) entry.certificate_error = "it has expired";
}

// Orders run one at a time, so a host that lacks its ACME certificate also waits for another host's record.
static void describe_dns_wait(const HostCertificate& host,
                              const std::map<std::string, HostCertificate>& certificates, WallTime now,
                              RouteReport& entry) {
  const bool lacks_acme =
      host.source == CertificateSource::kAcme && served_source(host) == CertificateSource::kInternal;
  if (!lacks_acme || !entry.certificate_error.empty()) return;
  for (const auto& [name, other] : certificates) {
    const std::optional<AcmeOrder>& order = other.acme.order;
    if (!order || order->is_over || order->dns_name.empty() || now - order->started < kLongDnsWait) continue;
    entry.certificate_error = fmt::format(
        "{} for the name servers to return the record {}",
        name == host.meta.id ? "its order waits" : "its order is behind one that waits", order->dns_name);
    entry.certificate_error_cause = CertificateFailure::kDnsChallenge;
    entry.awaits_certificate = true;
    return;
  }
}

static bool is_blocking_route(const HttpRoute& route) {
  if (route.has_servers || !route.error.empty()) return false;
  const bool redirects_http =
      route.plain_http == PlainHttp::kServe && has_step<middleware::RedirectToHttps>(route);
  return !redirects_http && !has_step<middleware::RedirectToHost>(route) &&
         !has_step<middleware::RedirectRegex>(route);
}

void add_route_reports(const HttpRoute& route, RouteReport common,
                       const std::map<std::string, HostCertificate>& certificates, WallTime now,
                       IngressReport& report) {
  common.label = route.label;
  common.service = route.source_name;
  common.certificate = "off";
  common.port = route.entry_port;
  common.is_tcp = route.is_tcp;
  common.is_blocking = is_blocking_route(route);
  if (!route.error.empty()) {
    common.error = route.error;
    common.caused_by.clear();
  }
  for (const std::string& warning : route.warnings)
    if (std::ranges::count(common.warnings, warning) == 0) common.warnings.push_back(warning);
  // A route without a service ID belongs to standalone containers.
  if (common.error.empty() && route.has_servers && common.tasks == 0)
    common.error = common.service_id.empty() ? "no container is ready" : "no task is ready";
  // A label whose hosts could not be parsed still gets an entry, which shows its error.
  if (route.matches.empty()) report.routes.push_back(common);

  for (const RouteMatch& match : route.matches) {
    RouteReport& entry = report.routes.emplace_back(common);
    entry.host = describe_host(match);
    entry.path = match.path;
    if (!match.closed_by.empty()) {
      entry.error = "the unsupported router " + match.closed_by + " outranks it";
      entry.caused_by.clear();
    }
    // A pattern shows its first certificate. An entry without one keeps "off".
    const bool is_pattern = match.host.empty() && !route.pattern_certificates.empty();
    const std::string name =
        is_pattern ? route.pattern_certificates.begin()->first : certificate_name(route, match.host);
    if (route.tls == RouteTls::kOff || name.empty() || is_address_host(name)) continue;
    const auto certificate = certificates.find(name);
    describe_certificate(certificate == certificates.end() ? nullptr : &certificate->second, now, entry);
    if (certificate != certificates.end()) describe_dns_wait(certificate->second, certificates, now, entry);
  }
}

std::vector<FailingRoute> select_failing_routes(std::span<const RouteReport> routes) {
  std::vector<FailingRoute> failing;
  for (const RouteReport& route : routes) {
    if (route.is_stopped || (route.error.empty() && route.certificate_error.empty())) continue;
    if (failing.size() == kMaxFailingContainerRoutes) break;
    failing.push_back({.host = route.host,
                       .path = route.path,
                       .label = route.label,
                       .source = route.service,
                       .error = route.error,
                       .lacks_container = !route.caused_by.empty(),
                       .certificate = route.certificate,
                       .expires = route.expires,
                       .certificate_error = route.certificate_error,
                       .certificate_error_cause = route.certificate_error_cause,
                       .port = route.port});
  }
  return failing;
}

static std::string guard_digest(const std::string& text) {
  return std::to_string(std::hash<std::string>()(text));
}

// Returns everything that decides whom a restriction admits.
static std::string describe_restriction(const Middleware& step) {
  if (const auto* list = std::get_if<middleware::AllowList>(&step)) {
    std::vector<std::string> subnets = list->subnets;
    std::ranges::sort(subnets);
    return fmt::format("allow {} {} {}", list->checks_peer, list->depth, join(subnets, ","));
  }
  if (const auto* auth = std::get_if<middleware::ForwardAuth>(&step))
    return fmt::format("forward {} {} {} {} {}", auth->authority, auth->target, auth->keeps_method,
                       join(auth->request_headers, ","), join(auth->response_headers, ","));
  const auto& auth = std::get<middleware::BasicAuth>(step);
  std::string text = "password " + auth.user_header;
  for (const auto& [user, hash] : auth.users) text += fmt::format(" {}:{}", user, hash);
  return text;
}

// `entries` are those of the route's matches. A guard is the same only if it also covers the same requests.
static void add_guards(const HttpRoute& route, std::span<RouteReport> entries) {
  std::vector<std::string> guards;
  if (!route.has_servers) guards.emplace_back("no servers");
  for (const Middleware& step : route.middlewares)
    if (route.has_servers && restricts_access(step))
      guards.push_back(guard_digest(describe_restriction(step)));
  for (size_t i = 0; i < route.matches.size(); ++i) {
    const RouteMatch& match = route.matches[i];
    std::string requests = fmt::format(" {} {}", static_cast<int>(match.kind), match.priority);
    for (const RouteCondition& c : match.conditions)
      requests += fmt::format("\n{} {} {} {}", static_cast<int>(c.kind), c.is_negated, c.header, c.value);
    std::vector<std::string> digests = guards;
    for (std::string& digest : digests) digest = guard_digest(digest + requests);
    if (route.plain_http == PlainHttp::kServe) entries[i].guards["http"] = digests;
    if (route.serves_https) entries[i].guards["https"] = digests;
  }
}

// `entries` are those of the route's matches.
static void add_peer_lists(const HttpRoute& route, std::span<RouteReport> entries) {
  for (size_t i = 0; i < route.matches.size(); ++i) {
    std::vector<std::vector<std::string>>& lists = entries[i].peer_lists;
    for (const Middleware& step : route.middlewares)
      if (const auto* list = std::get_if<middleware::AllowList>(&step); list && list->depth == 0)
        lists.push_back(list->subnets);
    // A rule with alternatives has one match for each, and they form one list.
    std::vector<std::string> peers;
    for (const RouteMatch& match : route.matches)
      for (const RouteCondition& condition : match.conditions)
        if (condition.kind == RouteCondition::Kind::kPeer && match.host == route.matches[i].host)
          peers.push_back(condition.value);
    if (!peers.empty()) lists.push_back(std::move(peers));
  }
}

IngressReport preview_routes(std::span<const HttpRoute> routes) {
  IngressReport report;
  for (const HttpRoute& route : routes) {
    const size_t first = report.routes.size();
    add_route_reports(route, {.tasks = 1}, {}, {}, report);
    add_guards(route, std::span(report.routes).subspan(first));
    add_peer_lists(route, std::span(report.routes).subspan(first));
    for (RouteReport& entry : std::span(report.routes).subspan(first)) {
      entry.tasks = 0;
      entry.network_id = route.network_id;
      entry.restrictions =
          route.error.empty()
              ? static_cast<uint64_t>(std::ranges::count_if(route.middlewares, restricts_access))
              : 0;
      if (entry.certificate != "off")
        entry.certificate = route.tls == RouteTls::kAcme     ? "acme"
                            : route.tls == RouteTls::kSecret ? "secret"
                                                             : "internal";
      if (route.error.empty() && route.has_servers && route.upstreams.empty() && route.port == 0 &&
          !is_http_route_label(route.label))
        entry.warnings.emplace_back("it names no port, so its image must expose exactly one");
    }
  }
  return report;
}

// Counts the tasks that can receive the route's requests, and sets an error if the port of one is unknown.
static void count_route_tasks(const Store& store, const HttpRoute& route, RouteReport& entry) {
  // A route that only redirects has no tasks.
  if (!route.has_servers) return;
  if (!route.upstreams.empty()) {
    entry.tasks = route.is_suspended ? 0 : route.upstreams.size();
    return;
  }
  for (const std::string& id : store.indexes.tasks_by_service(route.source_id)) {
    const ClusterTask& task = *store.task(id);
    const Node* node = store.node(task.node_id);
    // A task that is not `serving` has been withdrawn from load balancing before it stops.
    if (!task.serving || !is_running_healthy(task) || !should_run(task) || !node || !is_node_serving(*node))
      continue;
    // A route without a port uses the image's only exposed port.
    if (route.port != 0 || task.status.exposed_port != 0)
      ++entry.tasks;
    else
      entry.error = "the label must name a port, because the image does not expose exactly one";
  }
}

// Returns why a service may have no task that is ready.
static ProblemCauses find_route_task_causes(const Store& store, const std::string& service_id) {
  ProblemCauses causes = {ProblemSubject::service(service_id)};
  const Service* service = store.service(service_id);
  if (!service || service->spec.mode != ServiceMode::kGlobal) return causes;
  // A global service wants no task on a node that is down, so it has no problem of its own.
  for (const auto& [id, node] : store.nodes)
    if (node.state == NodeState::kDown && node.spec.availability == Availability::kActive &&
        satisfies_placement(service->spec.task, node))
      causes.insert(ProblemSubject::node(id));
  return causes;
}

namespace {

// The nodes' statuses, summarized so that the cost of a report is not the product of nodes and routes.
struct ProxySummary {
  struct Failures {
    uint64_t node_count = 0;
    std::string first_error;
  };
  uint64_t expected_nodes = 0;
  // The number of serving nodes that have applied each route.
  std::unordered_map<uint32_t, uint64_t> nodes_by_digest;
  std::map<std::string, Failures> by_route;
  ProblemCauses down_nodes;  // that would run the proxy
};

}  // namespace

// Counts the proxies of the ready nodes and their failures by route. It also adds their errors to `report`.
static ProxySummary summarize_proxies(const Store& store, const IngressStatusMap& statuses,
                                      IngressReport& report) {
  ProxySummary summary;
  for (const auto& [id, node] : store.nodes) {
    if (node.state == NodeState::kDown && runs_http_ingress(node))
      summary.down_nodes.insert(ProblemSubject::node(id));
    if (node.state != NodeState::kReady) continue;
    summary.expected_nodes += runs_http_ingress(node);
    const auto found = statuses.find(id);
    if (found == statuses.end()) continue;
    const IngressStatus& status = found->second;
    const std::string& name = node.description.hostname;
    if (!status.error.empty() && report.proxy_errors.size() < kMaxProxyErrors)
      report.proxy_errors.push_back({name, status.error});
    if (!status.is_serving || !runs_http_ingress(node)) continue;
    if (status.applied_routes)
      for (const uint32_t digest : std::set(status.applied_routes->begin(), status.applied_routes->end()))
        ++summary.nodes_by_digest[digest];
    for (const RouteProblem& problem : status.problems)
      if (auto& failures = summary.by_route[problem.route_id]; ++failures.node_count == 1)
        failures.first_error = "on " + name + ": " + problem.error;
  }
  return summary;
}

// Traefik reads the routers of such services by default, and only its own configuration shows whether it did.
static void note_disabled_services(const Store& store, IngressReport& report) {
  const IngressSettings& settings = store.cluster.ingress;
  if (!settings.traefik_labels || settings.traefik_options.contains("providers.swarm.exposedbydefault"))
    return;
  std::vector<std::string> names;
  for (const std::string& id : services_with_traefik_labels(store))
    if (const ServiceSpec& spec = store.service(id)->spec;
        !spec.labels.contains(kTraefikEnableLabel) && !group_traefik_labels(spec.labels).routers.empty())
      names.push_back(spec.name);
  if (names.empty()) return;
  report.notes.push_back(
      "These services have routers, but no label traefik.enable=true: " + join(names, ", ") +
      ". To serve them, run `panal ingress traefik on --set providers.swarm.exposedbydefault=true`.");
}

// A stored router may use the middleware or service of a standalone container, which only its node knows.
static bool is_judged_by_nodes(const HttpRoute& route) {
  return route.source_id == kTraefikSource && (!route.upstreams.empty() || !route.traefik_service.empty());
}

IngressReport report_service_routes(const Store& store, const IngressStatusMap& statuses, WallTime now) {
  IngressReport report;
  ProxySummary proxies = summarize_proxies(store, statuses, report);
  const std::vector<RouteSource> sources = route_sources(store);
  std::vector<HttpRoute> routes = resolve_routes(sources, store.cluster.ingress);
  const std::vector<uint32_t> digests = route_digests(sources, routes, store.cluster.ingress);
  for (size_t i = 0; i < routes.size(); ++i) {
    HttpRoute& route = routes[i];
    const uint64_t applied_nodes = proxies.nodes_by_digest[digests[i]];
    const auto& failures = proxies.by_route[route.id];
    if (is_judged_by_nodes(route) && applied_nodes > failures.node_count) {
      route.error.clear();
      route.has_servers = true;
    }
    RouteReport common{.service_id = store.service(route.source_id) ? route.source_id : "",
                       .serving_nodes = applied_nodes - std::min(applied_nodes, failures.node_count),
                       .expected_nodes = proxies.expected_nodes,
                       .error = failures.first_error};
    if (proxies.expected_nodes == 0) {
      common.error = "no node runs the proxy: check the node labels panal.ingress and panal.publish";
      common.caused_by = proxies.down_nodes;
    }
    count_route_tasks(store, route, common);
    if (const Service* service = store.service(route.source_id);
        service && route.has_servers && (route.upstreams.empty() || route.is_suspended))
      common.is_stopped = service->spec.mode == ServiceMode::kReplicated && desired_replicas(*service) == 0;
    if (route.has_servers && common.tasks == 0 && common.error.empty())
      common.caused_by = find_route_task_causes(store, route.source_id);
    for (const HttpRoute& auth : auth_backends(std::span(&route, 1))) {
      RouteReport counted;
      count_route_tasks(store, auth, counted);
      if (counted.tasks > 0) continue;
      common.error = kAuthServiceNotReady;
      common.caused_by = find_route_task_causes(store, auth.source_id);
    }
    add_route_reports(route, std::move(common), store.certificates, now, report);
  }
  note_disabled_services(store, report);
  return report;
}

}  // namespace panal
