#include "cli/http_ingress/traefik_checklist.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "cli/options/network.h"

namespace panal::cli {

namespace {

constexpr size_t kMaxListedRules = 5;

bool is_ipv6_text(const std::string& address) { return address.contains(':'); }

bool is_listed_address(std::span<const std::string> ranges, const std::string& address) {
  return std::ranges::any_of(ranges, [&address](const std::string& range) {
    return range == address || subnet_contains(range, address);
  });
}

// Returns the addresses from which Traefik receives what the host and its containers send to the host's
// ports.
std::vector<std::string> local_client_addresses(const TraefikDeployment& traefik) {
  if (traefik.is_on_host_network) return {"127.0.0.1", "::1"};
  std::vector<std::string> addresses;
  for (const TraefikBridge& bridge : traefik.bridges)
    addresses.insert(addresses.end(), bridge.gateways.begin(), bridge.gateways.end());
  return addresses;
}

// Returns an empty string if the list treats the local clients as before. If Traefik has several bridges, any
// of them may be the one with its published ports.
std::string describe_local_change(const TraefikDeployment& traefik,
                                  std::span<const std::string> proxy_gateways,
                                  std::span<const std::string> subnets) {
  for (const std::string& before : local_client_addresses(traefik))
    for (const std::string& after : proxy_gateways) {
      const bool was_listed = is_listed_address(subnets, before);
      if (is_ipv6_text(before) == is_ipv6_text(after) && was_listed != is_listed_address(subnets, after))
        return fmt::format(
            "has {}, and requests from this host and its containers will come from {} instead of {}",
            was_listed ? before + " but not " + after : after + " but not " + before, after, before);
    }
  return "";
}

// Without an IPv6 address, Traefik receives the host's IPv6 connections from its IPv4 gateway.
bool loses_local_ipv6_clients(const TraefikDeployment& traefik, const IngressSettings& settings,
                              const IngressReport& preview) {
  const std::vector<std::string> before = local_client_addresses(traefik);
  const std::string& after = preview.proxy_gateways.back();
  if (!is_ipv6_text(after) || std::ranges::any_of(before, is_ipv6_text)) return false;
  const auto loses = [&](const std::vector<std::string>& subnets) {
    return !is_listed_address(subnets, after) && std::ranges::any_of(before, [&](const std::string& address) {
      return is_listed_address(subnets, address);
    });
  };
  return loses(settings.trusted_ranges) || std::ranges::any_of(preview.routes, [&](const RouteReport& route) {
           return std::ranges::any_of(route.peer_lists, loses);
         });
}

ChecklistItem tunnel_item(const IngressReport& preview) {
  return {
      "Tunnels",
      std::string("their settings were not read. Each must keep its scheme and Host header") +
          (preview.has_default_certificate ? "" : ", and over HTTPS send a site's name in the handshake")};
}

ChecklistItem allowlist_item(const TraefikDeployment& traefik, const IngressSettings& settings,
                             const IngressReport& preview) {
  constexpr const char* kLoss = "the source address of local clients";
  if (preview.proxy_gateways.empty())
    return {"Allowlists",
            "none was compared. Requests from this host and its containers will come from the gateway of the "
            "network panal_ingress"};
  ChecklistItem item{"Allowlists",
                     "those in applications were not read. Requests from this host and its "
                     "containers will come from " +
                         preview.proxy_gateways.front() + ", the gateway of the network panal_ingress"};
  for (const std::vector<std::string>* ranges : {&settings.trusted_ranges, &settings.proxy_protocol_ranges})
    if (const std::string change = describe_local_change(traefik, preview.proxy_gateways, *ranges);
        !change.empty())
      item = {"Allowlists", "those in applications were not read. `panal ingress trust` " + change, kLoss};
  if (loses_local_ipv6_clients(traefik, settings, preview)) {
    item.text +=
        ". An allowlist or a trusted range lacks the IPv6 gateway of panal_ingress, so use "
        "127.0.0.1 instead of localhost";
    item.loss = kLoss;
  }
  return item;
}

ChecklistItem firewall_item(const TraefikDeployment& traefik, const IngressReport& preview,
                            const Result<FirewallListing>& firewall) {
  constexpr const char* kAdvice = "the proxy is on the network panal_ingress, and its address varies";
  if (traefik.is_on_host_network)
    return {"Firewall",
            "the proxy publishes its ports, so the rules for incoming traffic, as in INPUT or "
            "ufw, no longer guard them"};
  if (!firewall)
    return {"Firewall", fmt::format("its rules were not read, because {}. Check those for Traefik's address "
                                    "or bridge: {}",
                                    firewall.error().message, kAdvice)};
  std::vector<std::string> rules = find_traefik_rules(*firewall, traefik.bridges, preview.proxy_gateways);
  if (rules.empty())
    return {"Firewall",
            "no rule on this host names Traefik's address or bridge. The sets of ipset and the "
            "rules of other machines were not read"};
  const size_t omitted = rules.size() - std::min(rules.size(), kMaxListedRules);
  rules.resize(rules.size() - omitted);
  return {"Firewall",
          fmt::format("{}, so adapt these rules for Traefik's address or bridge: `{}`{}", kAdvice,
                      join(rules, "`, `"), omitted == 0 ? "" : fmt::format(" and {} more", omitted)),
          "the firewall rules for Traefik"};
}

}  // namespace

std::vector<std::string> compare_local_clients(const TraefikDeployment& traefik,
                                               std::span<const std::string> proxy_gateways,
                                               std::span<const std::vector<std::string>> lists) {
  std::vector<std::string> warnings;
  for (const std::vector<std::string>& subnets : lists)
    if (const std::string change = describe_local_change(traefik, proxy_gateways, subnets); !change.empty())
      warnings.push_back("its allowlist or ClientIP rule " + change);
  return warnings;
}

std::vector<ChecklistItem> make_checklist(const TraefikDeployment& traefik, const IngressSettings& settings,
                                          const IngressReport& preview,
                                          const Result<FirewallListing>& firewall) {
  return {tunnel_item(preview), allowlist_item(traefik, settings, preview),
          firewall_item(traefik, preview, firewall)};
}

}  // namespace panal::cli
