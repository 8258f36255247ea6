// Implements `panal ingress ls`, which lists the HTTP routes.
#include <set>

#include "cli/command/tables.h"
#include "cli/format/list.h"
#include "cli/format/problems.h"
#include "client/diagnostics.h"
#include "client/ingress.h"

namespace panal::cli {

namespace {

JsonObject route_row(const RouteReport& route) {
  std::string error = route.error;
  if (!route.certificate_error.empty())
    error += (error.empty() ? "" : "; ") + ("certificate: " + route.certificate_error);
  return {{"Certificate", route.certificate},
          {"Error", problem_line(error)},
          {"Expires", route.expires.substr(0, route.expires.find('T'))},
          {"Host", route.host},
          {"Label", problem_line(route.label)},
          {"Nodes", std::to_string(route.serving_nodes) + "/" + std::to_string(route.expected_nodes)},
          {"Path", route.path},
          {"Route", route.host.empty() ? problem_line(route.label) : describe_site(route)},
          {"Service", problem_line(route.service)},
          {"Tasks", std::to_string(route.tasks)}};
}

// Prints the first of the daemon's problems that concern the ingress, with their fixes. Without that list, it
// prints the errors of the proxies.
void print_ingress_problems(const Session& session, const IngressReport& report) {
  constexpr size_t kMaxProblems = 10;
  const auto list = client::fetch_problems(session.client, client::Probing::kNone);
  if (!list) {
    for (const ProxyReport& proxy : report.proxy_errors)
      print_error(problem_line("WARNING: HTTP ingress on node " + proxy.node + ": " + proxy.error));
    return;
  }
  size_t count = 0;
  for (const Problem& problem : list->problems) {
    if (!problem.kind.has_check_of(ProblemKind::kRoute) || ++count > kMaxProblems) continue;
    // The table has the errors of the routes, but not those of the proxies.
    print_error(problem_line((problem.kind == ProblemKind::kProxy ? "WARNING: " : "") + problem.message));
    print_error(format_fix(problem));
  }
  if (count > kMaxProblems)
    print_error("`panal doctor` lists " + std::to_string(count - kMaxProblems) + " more.");
}

Result<int> list_routes(Session& session) {
  TRY(const IngressReport report, client::fetch_ingress_report(session.client));
  std::vector<JsonObject> rows;
  rows.reserve(report.routes.size());
  for (const RouteReport& route : report.routes) rows.push_back(route_row(route));
  const ListSpec list_spec{.go_type = "*ingress.routeContext",
                           .columns = {{"ROUTE", "Route"},
                                       {"SERVICE", "Service"},
                                       {"TASKS", "Tasks"},
                                       {"NODES", "Nodes"},
                                       {"CERTIFICATE", "Certificate"},
                                       {"EXPIRES", "Expires"},
                                       {"ERROR", "Error"}},
                           .extra_columns = {{"HOST", "Host"}, {"PATH", "Path"}, {"LABEL", "Label"}},
                           .quiet_field = "Route"};
  TRY(const int status, print_list(session, list_spec, rows));
  std::fflush(stdout);
  std::set<std::string> warnings;
  for (const RouteReport& route : report.routes)
    for (const std::string& warning : route.warnings)
      warnings.insert(route.service + ": " + route.label + ": " + warning);
  for (const std::string& warning : warnings) print_error(problem_line("Note: " + warning));
  print_ingress_problems(session, report);
  for (const std::string& note : report.notes) print_error(problem_line(note));
  return status;
}

constexpr Flag kRouteListFlags[] = {
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', FlagType::kBool, "Print only hosts and paths"},
};

}  // namespace

CommandTable ingress_commands() {
  static const Command kCommands[] = {
      {"ingress ls",
       "ingress list",
       "",
       "List the HTTP routes with their tasks, certificates and errors",
       {kRouteListFlags},
       list_routes},
  };
  return kCommands;
}

}  // namespace panal::cli
