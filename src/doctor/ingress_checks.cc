#include "doctor/ingress_checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <tuple>

#include "base/shell_words.h"
#include "swarm/http_ingress/reserved_host.h"
#include "swarm/http_ingress/traefik_instance.h"

namespace panal {

// With more routes than this, the notes would hide the problems.
static constexpr size_t kMaxRouteNotes = 10;

static Problem route_problem(const RouteReport& route, std::string_view error) {
  Problem problem{
      .kind = ProblemKind::kRoute,
      .message = fmt::format("The route {} of {} fails: {}.", describe_site(route), route.service, error),
      .fix = fmt::format("Check the label {} and the state of {}, and then the result.", route.label,
                         route.service),
      .commands = {"panal ingress ls"},
      .object = "route/" + route.service + "/" + route.label,
      .caused_by = route.caused_by};
  if (const std::string key = stored_router_key(route.label);
      route.service == kTraefikSource && key != route.label) {
    problem.fix = fmt::format("Check the stored option {} and its server, and then the result.", key);
    problem.commands.insert(problem.commands.begin(), "panal ingress traefik --show");
  }
  // The route of a standalone container has no service whose tasks could be listed.
  if (!route.service_id.empty())
    problem.commands.insert(problem.commands.begin(), "panal service ps " + shell_quote(route.service));
  return problem;
}

static const char* certificate_fix(CertificateFailure cause) {
  switch (cause) {
    case CertificateFailure::kSettings:
      return "Change the ACME settings as the message says. The order then starts by itself.";
    case CertificateFailure::kNoProxy:
      return "Find out why no proxy runs. The order starts by itself once one does.";
    case CertificateFailure::kHttpChallenge:
      return "Make sure that all addresses of the host name lead to port 80 of the nodes, and then order the "
             "certificate again.";
    case CertificateFailure::kHostName:
      return "Give the host name an A or AAAA record in public DNS, and then order the certificate again.";
    case CertificateFailure::kDnsChallenge:
      return "Check the credentials of the DNS provider or the logs of the DNS job, and that it writes to "
             "the host's public zone. Then order the certificate again.";
    case CertificateFailure::kRateLimit:
      return "Wait. Panal orders the certificate as soon as the rate limit allows it.";
    case CertificateFailure::kCaUnavailable:
      return "Check the CA's status, and that the managers, or a standalone container's node, reach its "
             "directory URL. Panal keeps trying.";
    case CertificateFailure::kSecret:
      return "Put a valid chain and its key in a secret, and name it in the route's tls=secret:NAME.";
    case CertificateFailure::kUnknown:
      break;
  }
  return "Remove the cause that the message names, and then order the certificate again.";
}

static void advise_on_certificate(const RouteReport& route, Problem& problem) {
  using enum CertificateFailure;
  const CertificateFailure cause = route.certificate_error_cause;
  const bool needs_order =
      cause == kUnknown || cause == kHttpChallenge || cause == kHostName || cause == kDnsChallenge;
  problem.fix = certificate_fix(cause);
  problem.commands = {needs_order ? "panal ingress renew " + shell_quote(route.host) : "panal ingress ls"};
  problem.remedy = cause == kRateLimit ? Remedy::kWait : Remedy::kManual;
}

bool has_valid_certificate(const RouteReport& route, WallTime now) {
  return route.certificate != "internal" && parse_rfc3339(route.expires).value_or(WallTime{}) > now;
}

static Problem certificate_problem(const RouteReport& route, WallTime now) {
  Problem problem{
      .kind = ProblemKind::kRouteCertificate,
      .message = fmt::format("The host {} has no certificate yet, so HTTPS requests fail.", route.host),
      .fix = "Wait a few seconds. The routes of services get certificates only while the swarm has a leader.",
      .object = "certificate/" + route.host,
      .remedy = Remedy::kWait};
  if (route.certificate_error.empty()) return problem;
  problem.message =
      fmt::format("The host {} lacks a current certificate from the source that its route requests: {}.",
                  route.host, route.certificate_error);
  if (route.awaits_certificate) {
    problem.fix =
        "Wait. If this network has its own view of the zone, each order takes five minutes, and the CA then "
        "tries anyway.";
    return problem;
  }
  advise_on_certificate(route, problem);
  if (!has_valid_certificate(route, now)) return problem;
  problem.message =
      fmt::format("The certificate of {} is valid until {}, and is not being renewed: {}.", route.host,
                  route.expires.substr(0, route.expires.find('T')), route.certificate_error);
  const bool may_lack_acme = route.certificate_error_cause == CertificateFailure::kUnknown ||
                             route.certificate_error_cause == CertificateFailure::kSettings;
  if (route.certificate != "imported" || !may_lack_acme) return problem;
  problem.fix =
      "Turn ACME on with `panal ingress acme`, make sure that the route uses it and that the CA can validate "
      "the "
      "host, and then order a certificate. To use your own instead, give the route tls=secret:NAME.";
  return problem;
}

static void check_proxies(const IngressReport& ingress, DoctorReport& report) {
  for (const ProxyReport& proxy : ingress.proxy_errors) {
    report.problems.push_back(
        {.kind = ProblemKind::kProxy,
         .message = fmt::format("HTTP ingress on node {}: {}.", proxy.node, proxy.error),
         .fix = "Remove the cause on that node. If it should serve no routes of services, "
                "label it on a manager.",
         .commands = {"panal node update --label-add panal.ingress=no " + shell_quote(proxy.node)},
         .node = proxy.node,
         .object = "proxy/" + proxy.node});
    if (proxy.is_in_swarm) continue;
    report.problems.back().fix = "Remove the cause, and check the result.";
    report.problems.back().commands = {"panal ingress ls"};
  }
  for (const RejectedRoute& rejected : ingress.rejected_routes)
    report.problems.push_back(
        {.kind = ProblemKind::kRouteRejected,
         .message = fmt::format("HTTP ingress on node {}: route {}: {}.", rejected.node, rejected.route,
                                rejected.error),
         .fix = "Remove the cause on that node, or change the route's label, and check the result.",
         .commands = {"panal ingress ls"},
         .node = rejected.node,
         .object = "proxy/" + rejected.node + "/" + rejected.route,
         .run_on = rejected.node});
}

// Adds what the problems of a route and of its certificate have in common.
static Problem attribute_to_route(Problem problem, const RouteReport& route) {
  if (route.is_stopped) problem.alerting = Alerting::kNever;
  if (route.node.empty()) return problem;
  problem.message += fmt::format(" Its container is on {}.", route.node);
  problem.node = route.node;
  problem.run_on = route.node;
  return problem;
}

// The stopped ones come last, so that they do not silence a certificate that another route needs.
static std::vector<const RouteReport*> list_checked_routes(const IngressReport& ingress) {
  std::vector<const RouteReport*> routes;
  for (const std::vector<RouteReport>* list : {&ingress.routes, &ingress.remote_routes})
    for (const RouteReport& route : *list) routes.push_back(&route);
  std::ranges::stable_partition(routes, [](const RouteReport* route) { return !route->is_stopped; });
  return routes;
}

static std::string describe_working_route(const RouteReport& route) {
  if (route.is_blocking)
    return fmt::format("The route {} is closed: {}.", describe_site(route), kBlockingRouteMessage);
  return fmt::format("The route {} leads to {} on {} of {} nodes.", describe_site(route), route.service,
                     route.serving_nodes, route.expected_nodes);
}

// The error of a proxy already explains why it does not serve. The web UI has its own port, and works without
// its route, which only redirects.
static bool awaits_proxy(const RouteReport& route, const IngressReport& ingress) {
  if (!ingress.knows_proxies || !ingress.proxy_errors.empty()) return false;
  return route.error.empty() && route.serving_nodes == 0 && route.label != kReservedHostLabel;
}

void check_http_ingress(const IngressReport& ingress, WallTime now, DoctorReport& report) {
  std::set<std::string> failing_services;
  for (const Problem& problem : report.problems)
    if (problem.kind.has_check_of(ProblemKind::kServiceTasks)) failing_services.insert(problem.object);
  check_proxies(ingress, report);

  // A label or a certificate may apply to many entries, but is reported once.
  std::set<std::tuple<std::string, std::string, std::string>> failed_labels;
  std::set<std::string> failed_hosts;
  for (const RouteReport* entry : list_checked_routes(ingress)) {
    const RouteReport& route = *entry;
    const bool is_unserved = awaits_proxy(route, ingress);
    const bool has_failed = is_unserved || (!route.error.empty() && !route.is_rejected);
    if (has_failed && failed_labels.emplace(route.node, route.service, route.label).second) {
      Problem problem = route_problem(route, is_unserved ? "no node serves it yet" : route.error);
      if (is_unserved || (route.tasks == 0 && failing_services.contains("service/" + route.service)))
        problem.remedy = Remedy::kWait;
      report.problems.push_back(attribute_to_route(std::move(problem), route));
    }
    const bool lacks_certificate =
        !route.certificate_error.empty() || (route.certificate == "pending" && route.error.empty());
    if (lacks_certificate && failed_hosts.insert(route.host).second)
      report.problems.push_back(attribute_to_route(certificate_problem(route, now), route));
    if (route.error.empty() && route.node.empty() && ingress.routes.size() <= kMaxRouteNotes)
      report.notes.push_back(describe_working_route(route));
  }
  if (ingress.routes.size() > kMaxRouteNotes)
    report.notes.push_back(fmt::format("`panal ingress ls` lists the {} routes.", ingress.routes.size()));
  report.notes.insert(report.notes.end(), ingress.notes.begin(), ingress.notes.end());
}

}  // namespace panal
