// resolv.conf(5): the host's, and the one a container gets. Pure.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace panal {

struct ResolvConf {
  std::vector<std::string> servers, search, options;
  bool operator==(const ResolvConf&) const = default;
};

/// Comments and unknown lines are left out; the last `search` or `domain` line counts.
ResolvConf parse_resolv_conf(std::string_view text);
/// Servers that a container can reach by itself: none on the host's loopback.
std::vector<std::string> non_loopback_servers(const std::vector<std::string>& servers);

struct DnsOptions {
  std::vector<std::string> servers, search, options;
};
/// Whom a container asks.
enum class ResolverMode {
  kHostNetwork,  // as the host does, on its loopback, too
  kDirect,       // the servers themselves
  kForwarder,    // the engine at 127.0.0.11, since the host's servers listen on its loopback only
  kEmbedded,     // the engine at 127.0.0.11, which knows other containers' names
};
inline bool uses_embedded_resolver(ResolverMode r) {
  return r == ResolverMode::kForwarder || r == ResolverMode::kEmbedded;
}
/// kDirect or kForwarder.
ResolverMode default_bridge_resolver_mode(const ResolvConf& host, const DnsOptions& daemon,
                                          const DnsOptions& container);
/// What a container names of its own goes before the daemon's, that before the host's.
std::string container_resolv_conf(const ResolvConf& host, const DnsOptions& daemon,
                                  const DnsOptions& container, ResolverMode resolver);

}  // namespace panal
