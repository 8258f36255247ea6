#include "doctor/fix_commands.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include "base/shell_words.h"

namespace panal {

static std::string ufw_command(const PortRule& rule, const std::string& source) {
  return fmt::format("ufw prepend allow from {} to any port {} proto {}", source.empty() ? "any" : source,
                     rule.port, rule.protocol);
}

static std::string iptables_command(const PortRule& rule, const std::string& source) {
  return fmt::format("{} -I INPUT {}-p {} --dport {} -j ACCEPT", rule.ipv6 ? "ip6tables" : "iptables",
                     source.empty() ? "" : "-s " + source + " ", rule.protocol, rule.port);
}

static std::string firewalld_command(const PortRule& rule, const std::string& source) {
  return "firewall-cmd --permanent --add-rich-rule=" +
         shell_quote(fmt::format(
             "rule priority=-1 family={} {}port port={} protocol={} accept", rule.ipv6 ? "ipv6" : "ipv4",
             source.empty() ? "" : "source address=" + source + " ", rule.port, rule.protocol));
}

static std::string nft_command(const PortRule& rule, const std::string& source,
                               const InputFilters::Chain& chain) {
  const std::string match = source.empty() ? "" : (rule.ipv6 ? "ip6 saddr " : "ip saddr ") + source + " ";
  return fmt::format("nft insert rule {} {} {} {}{} dport {} accept", shell_quote(chain.family),
                     shell_quote(chain.table), shell_quote(chain.name), match, rule.protocol, rule.port);
}

std::vector<std::string> commands_to_allow(const PortRule& rule, const InputFilters& filters) {
  bool iptables = filters.legacy_iptables;
  bool firewalld = false;
  std::vector<InputFilters::Chain> native;
  for (const auto& chain : filters.chains) {
    if (chain.family != "inet" && chain.family != (rule.ipv6 ? "ip6" : "ip")) continue;
    // iptables-nft keeps its rules in an INPUT chain of the ip or ip6 family.
    if (chain.table == "firewalld")
      firewalld = true;
    else if (chain.family != "inet" && chain.name == "INPUT")
      iptables = true;
    else
      native.push_back(chain);
  }

  std::vector<std::string> commands;
  for (const auto& address : rule.sources.empty() ? std::vector<std::string>{""} : rule.sources) {
    const std::string source = address.empty() ? "" : shell_quote(address);
    // ufw manages the iptables rules itself, so its command replaces the one for iptables.
    if (filters.ufw)
      commands.push_back(ufw_command(rule, source));
    else if (iptables)
      commands.push_back(iptables_command(rule, source));
    if (firewalld) commands.push_back(firewalld_command(rule, source));
    for (const auto& chain : native) commands.push_back(nft_command(rule, source, chain));
  }
  if (firewalld) commands.emplace_back("firewall-cmd --reload");
  return commands;
}

}  // namespace panal
