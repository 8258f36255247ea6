// Compares how requests reach Traefik and the proxy, which the routes do not show. This code does no I/O.
#pragma once
#include "base/result.h"
#include "cli/http_ingress/traefik_firewall.h"
#include "model/ingress_report.h"
#include "model/ingress_settings.h"

namespace panal::cli {

// Returns a warning for each list of addresses that treats the host and its containers differently, because
// their requests will come from one of the `proxy_gateways`.
std::vector<std::string> compare_local_clients(const TraefikDeployment& traefik,
                                               std::span<const std::string> proxy_gateways,
                                               std::span<const std::vector<std::string>> lists);

struct ChecklistItem {
  std::string topic, text;
  std::string loss = {};  // what the switch loses; empty if the text names only what has not been checked
};

// `firewall` has the reason if the rules could not be read.
std::vector<ChecklistItem> make_checklist(const TraefikDeployment& traefik, const IngressSettings& settings,
                                          const IngressReport& preview,
                                          const Result<FirewallListing>& firewall);

}  // namespace panal::cli
