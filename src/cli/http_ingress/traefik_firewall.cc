#include "cli/http_ingress/traefik_firewall.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "cli/options/network.h"

namespace panal::cli {

namespace {

struct FirewallRule {
  std::string table, chain, text;
};

std::vector<FirewallRule> parse_iptables_rules(const std::string& listing) {
  std::vector<FirewallRule> rules;
  std::string table;
  for (const std::string& line : split(listing, '\n')) {
    if (line.starts_with('*')) table = line.substr(1);
    if (line.starts_with("-A ")) rules.push_back({table, split(line, ' ')[1], line});
  }
  return rules;
}

// The elements of a named set count as rules, too.
std::vector<FirewallRule> parse_nftables_rules(const std::string& listing) {
  std::vector<FirewallRule> rules;
  std::string table, chain;
  for (const std::string& line : split(listing, '\n')) {
    const std::vector<std::string> words = split(trim(line), ' ');
    if (words.size() == 4 && words[0] == "table")
      table = words[2];
    else if (words.size() == 3 && words[2] == "{")
      chain = words[1];
    else
      rules.push_back({table, chain, fmt::format("{} {}: {}", table, chain, trim(line))});
  }
  return rules;
}

std::vector<FirewallRule> parse_firewall_rules(const FirewallListing& listing) {
  std::vector<FirewallRule> rules = parse_iptables_rules(listing.iptables);
  // nft also lists the chains of iptables-nft.
  std::set<std::pair<std::string, std::string>> listed;
  for (const FirewallRule& rule : rules) listed.emplace(rule.table, rule.chain);
  for (FirewallRule& rule : parse_nftables_rules(listing.nftables))
    if (!listed.contains({rule.table, rule.chain})) rules.push_back(std::move(rule));
  return rules;
}

bool is_engine_rule(const FirewallRule& rule) {
  if (rule.table == "engine" || rule.table == "mesh" || rule.table.starts_with("panal")) return true;
  if (rule.chain.starts_with("PANAL-") || rule.chain.starts_with("DOCKER"))
    return rule.chain != "DOCKER-USER";
  return lower(rule.text).contains("masquerade");
}

// The word may also be a single address, and for IPv4 have a port.
std::string as_rule_subnet(const std::string& word) {
  if (word.contains('/')) return word;
  return std::ranges::count(word, ':') > 1 ? word + "/128" : word.substr(0, word.find(':')) + "/32";
}

bool names_traefik(const FirewallRule& rule, std::span<const TraefikBridge> bridges,
                   std::span<const std::string> proxy_gateways) {
  std::string text = rule.text;
  std::ranges::replace_if(text, [](char c) { return std::string_view(",\"{}[]").contains(c); }, ' ');
  for (const std::string& word : split(text, ' ')) {
    const auto is_in_range = [range = as_rule_subnet(word)](const std::string& address) {
      return is_subnet(range) && (subnet_contains(range, address) || subnet_contains(address, range));
    };
    if (std::ranges::any_of(proxy_gateways, is_in_range)) continue;
    for (const TraefikBridge& bridge : bridges) {
      // The engine adds each bridge to a zone of firewalld, whose chains dispatch by interface.
      const bool is_zone_rule = rule.chain.ends_with("_ZONES") || rule.chain.ends_with("_POLICIES");
      if (word == bridge.interface && !is_zone_rule) return true;
      if (std::ranges::any_of(bridge.addresses, is_in_range)) return true;
    }
  }
  return false;
}

}  // namespace

std::vector<std::string> find_traefik_rules(const FirewallListing& listing,
                                            std::span<const TraefikBridge> bridges,
                                            std::span<const std::string> proxy_gateways) {
  std::vector<std::string> found;
  for (const FirewallRule& rule : parse_firewall_rules(listing))
    if (!is_engine_rule(rule) && names_traefik(rule, bridges, proxy_gateways) &&
        std::ranges::count(found, rule.text) == 0)
      found.push_back(rule.text);
  return found;
}

}  // namespace panal::cli
