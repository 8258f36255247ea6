#include "engine/networks/embedded_resolver.h"

#include <algorithm>
#include <random>

#include "base/text.h"
#include "engine/networks/service_discovery.h"
#include "network/dns_message.h"

namespace panal {

static constexpr uint32_t kDnsTtlSeconds = 600;  // As in Docker.

std::string EmbeddedResolver::resolv_conf(const Container& container) const {
  const HostResolver host = options_.host_resolver();
  const ResolverMode mode = mode_of(container);
  return container_resolv_conf(
      mode == ResolverMode::kDirect ? host.direct : host.own, options_.defaults.resolv,
      {container.host.dns, container.host.dns_search, container.host.dns_options}, mode);
}

ResolverMode EmbeddedResolver::mode_of(const Container& container) const {
  if (network_mode(container) == "host") return ResolverMode::kHostNetwork;
  // Every network except the default bridge has DNS names.
  if (container.networks.size() > container.networks.count("bridge")) return ResolverMode::kEmbedded;
  return default_bridge_resolver_mode(options_.host_resolver().direct, options_.defaults.resolv,
                                      {container.host.dns, {}, {}});
}

static bool may_change_firewall(const HostConfig& host) {
  return host.privileged || std::ranges::any_of(host.cap_add, [](const std::string& capability) {
           const std::string name = upper(capability);
           return name == "NET_ADMIN" || name == "CAP_NET_ADMIN" || name == "ALL";
         });
}

Task<Result<>> EmbeddedResolver::start(const Container& container) {
  const std::string id = container.id;
  if (!container.host.dns.empty()) custom_dns_[id] = container.host.dns;
  auto handler = [this, id](std::string query, KernelNetwork::DnsTransport transport) {
    return handle_query(id, std::move(query), transport);
  };
  // Programs that may change the container's firewall can expect Docker's iptables rules for the resolver and
  // rewrite them. kVisible installs such rules.
  using enum KernelNetwork::DnsIptables;
  return kernel_.serve_dns(paths_.container(id), handler,
                           may_change_firewall(container.host) ? kVisible : kNone);
}

// Answers a query, and truncates the response to the size that the transport and the client allow.
Task<std::string> EmbeddedResolver::handle_query(std::string container_id, std::string query,
                                                 KernelNetwork::DnsTransport transport) {
  // The daemon adopts its containers before it resumes the swarm, whose names must not be denied meanwhile.
  const auto is_overlay = [this](const std::string& id) {
    const Network* network = registry_.find_by_id(id);
    return network && network->driver == "overlay";
  };
  if (hooks_.swarm && std::ranges::any_of(registry_.networks_of(container_id), is_overlay))
    co_await hooks_.swarm->wait_for_tables();

  const size_t max_size = transport == KernelNetwork::DnsTransport::kUdp ? dns_max_udp_size(query) : 65535;
  co_return truncate_dns_response(
      co_await resolve_query(std::move(container_id), std::move(query), transport), max_size);
}

static std::string without_prefix(const std::string& cidr) { return cidr.substr(0, cidr.find('/')); }

// Omits tasks that recently refused a connection, so that a client that takes the first address does not keep
// trying a task that has just exited.
Task<std::vector<std::string>> EmbeddedResolver::filter_refusing(std::string container_id,
                                                                 std::vector<std::string> addresses) {
  if (addresses.size() < 2) co_return addresses;
  const std::set<std::string> refusing = co_await kernel_.refusing_addresses(paths_.container(container_id));
  std::vector<std::string> accepting;
  for (const auto& address : addresses)
    if (!refusing.contains(address)) accepting.push_back(address);
  co_return accepting.empty() ? addresses : accepting;
}

// Returns the addresses of the local members called NAME or NAME.NETWORK, or nullopt if there are none.
static std::optional<std::vector<std::string>> resolve_member(const Network& network,
                                                              const NetworkRegistry::Members& members,
                                                              const NameQuery& query) {
  const auto matches = [&](const std::string& name) {
    return lower(name) == query.name || lower(name + "." + network.name) == query.name;
  };
  std::optional<std::vector<std::string>> out;
  for (const auto& [id, member] : members) {
    if (!query.stack.empty() && member.stack != query.stack) continue;
    if (std::ranges::none_of(member.names, matches)) continue;
    if (!out) out.emplace();
    for (const auto& cidr : {member.address_cidr, member.address6_cidr})
      if (!cidr.empty()) out->push_back(without_prefix(cidr));
  }
  return out;
}

// Returns the addresses that `name` has for this container, or nullopt if none of its networks knows the
// name. Links come first, then the container's own stack on any of its networks, then everything else. The
// networks are searched in Docker's order: overlays first, then by gateway priority, internal ones last, then
// by name.
std::optional<std::vector<std::string>> EmbeddedResolver::resolve(const std::string& container_id,
                                                                  const std::string& name) const {
  const auto& network_ids = registry_.networks_of(container_id);
  if (network_ids.empty()) return std::nullopt;
  auto linked = hooks_.links ? hooks_.links->linked_addresses(container_id, name) : std::set<std::string>{};
  if (!linked.empty()) {
    // The empty string stands for an address that a linked container does not have.
    linked.erase("");
    return std::vector(linked.begin(), linked.end());
  }

  std::vector<std::pair<const Network*, const NetworkMember*>> memberships;
  for (const auto& id : network_ids) {
    const Network* network = registry_.find_by_id(id);
    const auto self = registry_.members(id).find(container_id);
    // A member has no names on the default bridge and on the ingress and egress networks, which have no DNS.
    if (network && self != registry_.members(id).end() && !self->second.names.empty())
      memberships.emplace_back(network, &self->second);
  }
  if (memberships.empty()) return std::nullopt;
  std::ranges::sort(memberships, {}, [](const auto& membership) {
    const auto& [network, self] = membership;
    return std::tuple(network->driver != "overlay", -int64_t{self->gateway_priority}, network->internal,
                      std::string_view(network->name));
  });

  // Searches the networks in order for the names of `stack`, or for all names if it is empty. On an overlay
  // network, the table of endpoints from the swarm's leader comes before this node's own containers.
  const auto search = [&](const std::string& stack) {
    std::optional<std::vector<std::string>> result;
    for (const auto& [network, self] : memberships) {
      const NameQuery query{name, stack, without_prefix(self->address_cidr)};
      auto found = hooks_.swarm && network->driver == "overlay"
                       ? hooks_.swarm->lookup_name(network->id, query)
                       : std::nullopt;
      // On an overlay network, this finds local containers that the table does not list by this name yet. It
      // is skipped there in the search by stack: the rows of a 0.5.0 leader have no stack, so local
      // containers would hide them.
      if (!found && (stack.empty() || network->driver != "overlay"))
        found = resolve_member(*network, registry_.members(network->id), query);
      if (found) result = std::move(found);
      // An empty list means that the name exists without an address, so a later network may still supply one.
      if (result && !result->empty()) break;
    }
    return result;
  };
  if (const std::string& stack = memberships.front().second->stack; !stack.empty())
    if (auto found = search(stack)) return found;
  return search("");
}

// Returns "NAME.NETWORK" of the container that has `address` on one of this container's networks, for a PTR
// query.
std::optional<std::string> EmbeddedResolver::resolve_reverse(const std::string& container_id,
                                                             const std::string& address) const {
  for (const auto& id : registry_.networks_of(container_id)) {
    const Network* network = registry_.find_by_id(id);
    if (!network || network->ingress) continue;
    for (const auto& [member_id, member] : registry_.members(id))
      if (!member.names.empty() &&
          (without_prefix(member.address_cidr) == address || without_prefix(member.address6_cidr) == address))
        return member.names[0] + "." + network->name;
    if (hooks_.swarm && network->driver == "overlay")
      if (const auto name = hooks_.swarm->lookup_address(id, address)) return *name + "." + network->name;
  }
  return std::nullopt;
}

// Returns the servers to which the container's other queries are forwarded: those of --dns, or else the
// daemon's, or else the host's. Servers that the user chose are queried from the container, so that its
// routes and firewall apply. The host's servers, and a daemon-wide one on the host's loopback, are queried
// from the host, but never for a container that is only on internal networks.
std::vector<KernelNetwork::DnsUpstream> EmbeddedResolver::upstreams(const std::string& container_id) const {
  const auto& network_ids = registry_.networks_of(container_id);
  const bool has_external_network =
      network_ids.empty() || std::ranges::any_of(network_ids, [&](const auto& id) {
        const Network* network = registry_.find_by_id(id);
        return network && !is_isolated(*network);
      });
  std::vector<KernelNetwork::DnsUpstream> out;
  const auto from_host = [&](const std::string& server) {
    if (has_external_network) out.push_back({server, ""});
  };
  const auto from_container = [&](const std::string& server) {
    // A query to the embedded resolver itself would loop.
    if (server != "127.0.0.11") out.push_back({server, paths_.container(container_id)});
  };
  const auto& daemon = options_.defaults.resolv.servers;
  if (const auto own = custom_dns_.find(container_id); own != custom_dns_.end()) {
    std::ranges::for_each(own->second, from_container);
  } else if (!daemon.empty()) {
    for (const auto& server : daemon)
      non_loopback_servers({server}).empty() ? from_host(server) : from_container(server);
  } else {
    std::ranges::for_each(options_.host_resolver().all_servers(), from_host);
  }
  return out;
}

// Clients that always take the first address are spread over all of them.
static void shuffle_addresses(std::vector<std::string>& addresses, Entropy& entropy) {
  if (addresses.size() < 2) return;
  std::ranges::shuffle(addresses, std::mt19937_64(entropy.number()));
}

// Returns the response to a DNS query: from the names of containers and services, or else from the upstream
// servers.
Task<std::string> EmbeddedResolver::resolve_query(std::string container_id, std::string query,
                                                  KernelNetwork::DnsTransport transport) {
  constexpr int kFormatError = 1;
  constexpr int kServerFailure = 2;
  constexpr int kNoSuchName = 3;
  constexpr uint16_t kInternetClass = 1;
  const auto question = parse_dns_query(query);
  if (!question) co_return dns_error_response(query, kFormatError);
  if (question->klass == kInternetClass) {
    if (const auto address =
            question->type == kDnsPtr ? address_of_reverse_name(question->name) : std::nullopt)
      if (const auto name = resolve_reverse(container_id, *address))
        co_return dns_ptr_response(query, *name, kDnsTtlSeconds);
    if (auto found = resolve(container_id, question->name)) {
      // Keep the addresses of the queried family. For any other record type, none remains, so a known name
      // gets an empty response and is not forwarded.
      std::erase_if(*found, [&](const auto& address) {
        return question->type != (is_ipv6_address(address) ? kDnsAaaa : kDnsA);
      });
      auto addresses = co_await filter_refusing(container_id, std::move(*found));
      shuffle_addresses(addresses, entropy_);
      co_return dns_address_response(query, addresses, kDnsTtlSeconds);
    }
  }
  auto response = co_await kernel_.forward_dns(query, upstreams(container_id), transport);
  if (response) co_return *response;
  // No upstream server has responded. A name without a dot is then reported as nonexistent (NXDOMAIN), and
  // any other as a server failure (SERVFAIL).
  co_return dns_error_response(query, question->name.contains('.') ? kServerFailure : kNoSuchName);
}

}  // namespace panal
