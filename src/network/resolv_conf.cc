#include "network/resolv_conf.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

static std::vector<std::string> split_fields(std::string_view line) {
  std::vector<std::string> out;
  std::string word;
  for (const char c : std::string(line) + ' ') {
    if (c != ' ' && c != '\t')
      word += c;
    else if (!word.empty())
      out.push_back(std::exchange(word, {}));
  }
  return out;
}

ResolvConf parse_resolv_conf(std::string_view text) {
  ResolvConf out;
  for (const auto& line : split(text, '\n')) {
    auto parts = split_fields(std::string_view(line).substr(0, line.find_first_of("#;")));
    if (parts.size() < 2) continue;
    const std::string key = parts[0];
    parts.erase(parts.begin());
    // "domain" is the obsolete form of "search". The last such line wins; see resolv.conf(5).
    if (key == "nameserver")
      out.servers.push_back(parts[0]);
    else if (key == "search" || key == "domain")
      out.search = parts;
    else if (key == "options")
      out.options.insert(out.options.end(), parts.begin(), parts.end());
  }
  return out;
}

std::vector<std::string> HostResolver::all_servers() const {
  std::vector<std::string> out = own.servers;
  for (const auto& server : direct.servers)
    if (std::ranges::find(out, server) == out.end()) out.push_back(server);
  return out;
}

std::vector<std::string> non_loopback_servers(const std::vector<std::string>& servers) {
  std::vector<std::string> out;
  for (const auto& s : servers)
    if (!s.starts_with("127.") && s != "::1" && !s.starts_with("::1%")) out.push_back(s);
  return out;
}

ResolverMode default_bridge_resolver_mode(const ResolvConf& host, const DnsOptions& daemon,
                                          const DnsOptions& container) {
  // The forwarder is needed only if neither the container nor the daemon sets servers, and all servers of the
  // host are on loopback.
  const bool has_servers = !container.servers.empty() || !daemon.servers.empty();
  return has_servers || host.servers.empty() || !non_loopback_servers(host.servers).empty()
             ? ResolverMode::kDirect
             : ResolverMode::kForwarder;
}

std::string container_resolv_conf(const ResolvConf& host, const DnsOptions& daemon,
                                  const DnsOptions& container, ResolverMode resolver) {
  const auto first_non_empty = [](const auto& a, const auto& b, const auto& c) {
    return !a.empty() ? a : !b.empty() ? b : c;
  };
  std::vector<std::string> servers = {"127.0.0.11"};
  if (resolver == ResolverMode::kDirect)
    servers = first_non_empty(container.servers, daemon.servers, non_loopback_servers(host.servers));
  if (resolver == ResolverMode::kHostNetwork)
    servers = first_non_empty(container.servers, daemon.servers, host.servers);
  std::string out;
  for (const auto& server : servers) out += "nameserver " + server + "\n";
  auto search = first_non_empty(container.search, daemon.search, host.search);
  if (search.size() == 1 && search[0] == ".") search.clear();  // "." requests no search domain.
  if (!search.empty()) out += "search " + join(search, " ") + "\n";
  auto options = first_non_empty(container.options, daemon.options, host.options);
  // With ndots:0, a bare container name is queried as it is before the search domains are tried.
  if (resolver == ResolverMode::kEmbedded &&
      std::ranges::none_of(options, [](const std::string& o) { return o.starts_with("ndots:"); }))
    options.push_back("ndots:0");
  if (!options.empty()) out += "options " + join(options, " ") + "\n";
  return out;
}

}  // namespace panal
