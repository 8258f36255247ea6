#include "doctor/ingress_checks.h"

#include <fmt/core.h>

#include <set>

#include "base/shell_words.h"

namespace panal {

static constexpr const char* kIngressCheck = "ingress";
// With more routes than this, the notes would hide the problems.
static constexpr size_t kMaxRouteNotes = 10;

// Returns the route's host and path, or the name of its label if it has no host.
static std::string route_name(const RouteReport& route) {
  return route.host.empty() ? route.label : route.host + (route.path == "/" ? "" : route.path);
}

static Problem route_problem(const RouteReport& route) {
  Problem problem{
      .check = kIngressCheck,
      .message = fmt::format("The route {} of {} fails: {}.", route_name(route), route.service, route.error),
      .fix = fmt::format("Check the label {} and the state of {}, and then the result.", route.label,
                         route.service),
      .commands = {"panal ingress ls"}};
  // The route of a standalone container has no service whose tasks could be listed.
  if (!route.service_id.empty())
    problem.commands.insert(problem.commands.begin(), "docker service ps " + shell_quote(route.service));
  return problem;
}

static Problem certificate_problem(const RouteReport& route) {
  return {.check = kIngressCheck,
          .message = fmt::format(
              "The host {} lacks a current certificate from the source that its route requests: {}.",
              route.host, route.certificate_error),
          .fix =
              "For tls=secret:NAME, put a valid chain and its key in the secret. For ACME, make sure that "
              "the host name leads to port 80 of the nodes, and then order the certificate again.",
          .commands = {"panal ingress renew " + shell_quote(route.host)}};
}

void check_http_ingress(const IngressReport& ingress, DoctorReport& report) {
  for (const ProxyReport& proxy : ingress.proxy_errors)
    report.problems.push_back(
        {.check = kIngressCheck,
         .message = "The proxy of the HTTP ingress has a problem: " + proxy.error + ".",
         .fix = "Remove the cause on that node. If it should serve no routes of services, "
                "label it on a manager.",
         .commands = {"docker node update --label-add panal.ingress=no " + shell_quote(proxy.node)},
         .node = proxy.node});

  // A label or a certificate may apply to many entries, but is reported once.
  std::set<std::pair<std::string, std::string>> failed_labels;
  std::set<std::string> failed_hosts;
  for (const RouteReport& route : ingress.routes) {
    if (!route.error.empty() && failed_labels.emplace(route.service, route.label).second)
      report.problems.push_back(route_problem(route));
    if (!route.certificate_error.empty() && failed_hosts.insert(route.host).second)
      report.problems.push_back(certificate_problem(route));
    if (route.error.empty() && ingress.routes.size() <= kMaxRouteNotes)
      report.notes.push_back(fmt::format("The route {} leads to {} on {} of {} nodes.", route_name(route),
                                         route.service, route.serving_nodes, route.expected_nodes));
  }
  if (ingress.routes.size() > kMaxRouteNotes)
    report.notes.push_back(fmt::format("`panal ingress ls` lists the {} routes.", ingress.routes.size()));
  report.notes.insert(report.notes.end(), ingress.notes.begin(), ingress.notes.end());
}

}  // namespace panal
