// Parses the host's resolv.conf(5) and generates the one for a container. This code does no I/O.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace panal {

struct ResolvConf {
  std::vector<std::string> servers, search, options;
  bool operator==(const ResolvConf&) const = default;
};

// Skips comments and unknown lines. The last `search` or `domain` line wins.
ResolvConf parse_resolv_conf(std::string_view text);

struct HostResolver {
  ResolvConf own;  // /etc/resolv.conf
  // For queries that do not start in the host's network namespace. If `own` names only the stub of
  // systemd-resolved, this has its upstream servers, which may not know the names of a VPN.
  ResolvConf direct;
  bool operator==(const HostResolver&) const = default;

  // Returns the servers of `own`, followed by the others, which apply while the stub is down.
  std::vector<std::string> all_servers() const;
};

// Returns the servers that a container can reach directly, which excludes the host's loopback addresses.
std::vector<std::string> non_loopback_servers(const std::vector<std::string>& servers);

struct DnsOptions {
  std::vector<std::string> servers, search, options;
};
// Which DNS servers a container queries.
enum class ResolverMode {
  kHostNetwork,  // The host's servers, including those on loopback.
  kDirect,       // The configured servers, directly.
  kForwarder,    // 127.0.0.11, because the host's servers listen only on loopback.
  kEmbedded,     // 127.0.0.11, which also resolves the names of containers.
};
inline bool uses_embedded_resolver(ResolverMode r) {
  return r == ResolverMode::kForwarder || r == ResolverMode::kEmbedded;
}
// Returns kDirect or kForwarder, for a container whose networks do not resolve container names.
ResolverMode default_bridge_resolver_mode(const ResolvConf& host, const DnsOptions& daemon,
                                          const DnsOptions& container);
// The container's options take precedence over the daemon's, and those over the host's.
std::string container_resolv_conf(const ResolvConf& host, const DnsOptions& daemon,
                                  const DnsOptions& container, ResolverMode resolver);

}  // namespace panal
