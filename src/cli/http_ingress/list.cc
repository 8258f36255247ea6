// Implements `panal ingress ls`, which lists the HTTP routes. settings.cc has the other `ingress` commands.
#include <algorithm>

#include "base/terminal_text.h"
#include "cli/command/tables.h"
#include "cli/format/list.h"
#include "client/ingress.h"

namespace panal::cli {

namespace {

// Makes text safe to print in one table cell. Errors quote labels, other nodes and CAs, whose text must not
// be able to fake a row.
std::string ingress_cell(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  return escape_control_characters(text);
}

JsonObject route_row(const RouteReport& route) {
  std::string error = route.error;
  if (!route.certificate_error.empty())
    error += (error.empty() ? "" : "; ") + ("certificate: " + route.certificate_error);
  return {{"Certificate", route.certificate},
          {"Error", ingress_cell(error)},
          {"Expires", route.expires.substr(0, route.expires.find('T'))},
          {"Host", route.host},
          {"Label", ingress_cell(route.label)},
          {"Nodes", std::to_string(route.serving_nodes) + "/" + std::to_string(route.expected_nodes)},
          {"Path", route.path},
          // A route without a host is identified by the label that defines it.
          {"Route", route.host.empty() ? ingress_cell(route.label)
                                       : route.host + (route.path == "/" ? "" : route.path)},
          {"Service", ingress_cell(route.service)},
          {"Tasks", std::to_string(route.tasks)}};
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
  for (const ProxyReport& proxy : report.proxy_errors)
    print_error(ingress_cell("WARNING: HTTP ingress on node " + proxy.node + ": " + proxy.error));
  for (const std::string& note : report.notes) print_error(ingress_cell(note));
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
