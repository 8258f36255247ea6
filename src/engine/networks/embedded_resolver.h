// The DNS resolver that containers reach at 127.0.0.11. It answers for the containers and services on the
// client's own networks, and forwards all other queries. It also generates each container's resolv.conf.
// network/dns_message.h encodes the responses.
#pragma once
#include "engine/networks/hooks.h"
#include "engine/networks/network_registry.h"
#include "engine/networks/options.h"
#include "io/entropy.h"
#include "io/kernel_network.h"

namespace panal {

class EmbeddedResolver {
 public:
  EmbeddedResolver(Entropy& entropy, KernelNetwork& kernel, const NetworkRegistry& registry,
                   const NetworkHooks& hooks, const NetworksOptions& options)
      : entropy_(entropy),
        kernel_(kernel),
        registry_(registry),
        hooks_(hooks),
        options_(options),
        paths_{options.namespaces} {}

  // Serves DNS in the container's namespace until the namespace is removed.
  Task<Result<>> start(const Container& container);
  // Drops the container's --dns servers once it has left its last network.
  void forget(const std::string& container_id) { custom_dns_.erase(container_id); }

  // Returns whether the container's resolv.conf names this resolver.
  bool is_needed_by(const Container& container) const { return uses_embedded_resolver(mode_of(container)); }
  std::string resolv_conf(const Container& container) const;

 private:
  ResolverMode mode_of(const Container& container) const;
  Task<std::string> handle_query(std::string container_id, std::string query,
                                 KernelNetwork::DnsTransport transport);
  Task<std::string> resolve_query(std::string container_id, std::string query,
                                  KernelNetwork::DnsTransport transport);
  std::optional<std::vector<std::string>> resolve(const std::string& container_id,
                                                  const std::string& name) const;
  std::optional<std::string> resolve_reverse(const std::string& container_id,
                                             const std::string& address) const;
  std::vector<KernelNetwork::DnsUpstream> upstreams(const std::string& container_id) const;
  Task<std::vector<std::string>> filter_refusing(std::string container_id,
                                                 std::vector<std::string> addresses);

  Entropy& entropy_;
  KernelNetwork& kernel_;
  const NetworkRegistry& registry_;
  const NetworkHooks& hooks_;
  const NetworksOptions& options_;
  const NamespacePaths paths_;
  std::map<std::string, std::vector<std::string>> custom_dns_;  // The --dns servers, by container ID.
};

}  // namespace panal
