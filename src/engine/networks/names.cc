// Names: what a container's resolver at 127.0.0.11 is answered, and the resolv.conf it gets.
#include <algorithm>
#include <random>

#include "base/text.h"
#include "engine/networks/networks.h"
#include "engine/networks/service_discovery.h"
#include "network/dns.h"

namespace panal {

std::string Networks::resolv_conf(const Container& c, Resolver resolver) const {
  return container_resolv_conf(paths_.host_resolver(), paths_.defaults.resolv,
                               {c.host.dns, c.host.dns_search, c.host.dns_options}, resolver);
}

Resolver Networks::resolver_without_names(const Container& c) const {
  return panal::resolver_without_names(paths_.host_resolver(), paths_.defaults.resolv, {c.host.dns, {}, {}});
}

static bool may_change_firewall(const HostConfig& host) {
  return host.privileged || std::ranges::any_of(host.cap_add, [](const std::string& capability) {
           const std::string name = upper(capability);
           return name == "NET_ADMIN" || name == "CAP_NET_ADMIN" || name == "ALL";
         });
}

Task<Result<>> Networks::serve_names(const Container& c) {
  const std::string id = c.id;
  if (!c.host.dns.empty()) own_dns_[id] = c.host.dns;
  auto answer_fn = [this, id](std::string query, KernelNetwork::DnsVia via) {
    return reply(id, std::move(query), via);
  };
  using enum KernelNetwork::DnsIptables;
  return kernel_.serve_dns(namespace_path(id), answer_fn, may_change_firewall(c.host) ? kVisible : kNone);
}

Task<std::string> Networks::reply(std::string container_id, std::string query, KernelNetwork::DnsVia via) {
  const size_t room = via == KernelNetwork::DnsVia::kUdp ? dns_udp_room(query) : 65535;
  co_return dns_cut(co_await answer(std::move(container_id), std::move(query), via), room);
}

static std::string without_prefix(const std::string& cidr) { return cidr.substr(0, cidr.find('/')); }

/// A program that takes the first address does not meet a task that has just ended again and again.
Task<std::vector<std::string>> Networks::without_refusing(std::string container_id,
                                                          std::vector<std::string> addresses) {
  if (addresses.size() < 2) co_return addresses;
  const std::set<std::string> refusing = co_await kernel_.refusing(namespace_path(container_id));
  std::vector<std::string> others;
  for (const auto& address : addresses)
    if (!refusing.contains(address)) others.push_back(address);
  co_return others.empty() ? addresses : others;
}

static std::optional<std::vector<std::string>> resolve_member(
    const Network& network, const std::map<std::string, Networks::Member>& members, const NameQuery& query) {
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

// Links come first, then the container's own stack on any of its networks, then everything else. The networks
// are searched in Docker's order: overlays first, then by gateway priority, internal ones last, then by name.
std::optional<std::vector<std::string>> Networks::resolve(const std::string& container_id,
                                                          const std::string& name) const {
  const auto connected = networks_of_.find(container_id);
  if (connected == networks_of_.end()) return std::nullopt;
  if (auto linked = linked_addresses(container_id, name); !linked.empty()) {
    linked.erase("");
    return std::vector(linked.begin(), linked.end());
  }

  std::vector<std::pair<const Network*, const Member*>> places;
  for (const auto& id : connected->second) {
    const auto network = networks_.find(id);
    const auto self = members(id).find(container_id);
    if (network != networks_.end() && self != members(id).end() && !self->second.names.empty())
      places.emplace_back(&network->second, &self->second);
  }
  if (places.empty()) return std::nullopt;
  std::ranges::sort(places, {}, [](const auto& place) {
    const auto& [network, self] = place;
    return std::tuple(network->driver != "overlay", -int64_t{self->gateway_priority}, network->internal,
                      std::string_view(network->name));
  });

  const auto search = [&](const std::string& stack) {
    std::optional<std::vector<std::string>> known;
    for (const auto& [network, self] : places) {
      const NameQuery query{name, stack, without_prefix(self->address_cidr)};
      auto found =
          cluster_names && network->driver == "overlay" ? cluster_names(network->id, query) : std::nullopt;
      // On an overlay network, this finds containers that the leader's table does not list by this name yet.
      // It must not come before the table of a 0.5.0 leader, whose rows have no stack.
      if (!found && (stack.empty() || network->driver != "overlay"))
        found = resolve_member(*network, members(network->id), query);
      if (found) known = std::move(found);
      if (known && !known->empty()) break;
    }
    return known;
  };
  if (const std::string& stack = places.front().second->stack; !stack.empty())
    if (auto found = search(stack)) return found;
  return search("");
}

std::optional<std::string> Networks::resolve_reverse(const std::string& container_id,
                                                     const std::string& address) const {
  const auto connected = networks_of_.find(container_id);
  if (connected == networks_of_.end()) return std::nullopt;
  for (const auto& id : connected->second) {
    const auto it = networks_.find(id);
    if (it == networks_.end() || it->second.ingress) continue;
    const Network& network = it->second;
    for (const auto& [member_id, m] : members(id))
      if (!m.names.empty() &&
          (without_prefix(m.address_cidr) == address || without_prefix(m.address6_cidr) == address))
        return m.names[0] + "." + network.name;
    if (cluster_name_of && network.driver == "overlay")
      if (const auto name = cluster_name_of(id, address)) return *name + "." + network.name;
  }
  return std::nullopt;
}

// Servers that the user chose are queried from the container, so that its routes and firewall apply. The
// host's servers, and a daemon-wide one on the host's loopback, are queried from the host, but never for a
// container that is only on internal networks.
std::vector<KernelNetwork::DnsUpstream> Networks::upstreams(const std::string& container_id) const {
  const auto connected = networks_of_.find(container_id);
  const bool leads_out =
      connected == networks_of_.end() || std::ranges::any_of(connected->second, [&](const auto& id) {
        return networks_.contains(id) && !leads_nowhere(networks_.at(id));
      });
  std::vector<KernelNetwork::DnsUpstream> out;
  const auto from_host = [&](const std::string& server) {
    if (leads_out) out.push_back({server, ""});
  };
  const auto from_container = [&](const std::string& server) {
    if (server != "127.0.0.11") out.push_back({server, namespace_path(container_id)});  // that would loop
  };
  const auto& daemon = paths_.defaults.resolv.servers;
  if (const auto own = own_dns_.find(container_id); own != own_dns_.end()) {
    std::ranges::for_each(own->second, from_container);
  } else if (!daemon.empty()) {
    for (const auto& server : daemon)
      beyond_loopback({server}).empty() ? from_host(server) : from_container(server);
  } else {
    std::ranges::for_each(paths_.host_resolver().servers, from_host);
  }
  return out;
}

// Clients that always take the first address are spread over all of them.
static void shuffle(std::vector<std::string>& addresses, Entropy& entropy) {
  if (addresses.size() < 2) return;
  std::ranges::shuffle(addresses, std::mt19937_64(entropy.number()));
}

Task<std::string> Networks::answer(std::string container_id, std::string query, KernelNetwork::DnsVia via) {
  constexpr int kFormatError = 1;
  constexpr int kServerFailure = 2;
  constexpr int kNoSuchName = 3;
  const auto question = parse_dns_query(query);
  if (!question) co_return dns_error(query, kFormatError);
  if (question->klass == 1) {
    if (const auto address = question->type == kDnsPtr ? reverse_name(question->name) : std::nullopt)
      if (const auto name = resolve_reverse(container_id, *address)) co_return dns_ptr_answer(query, *name);
    if (auto found = resolve(container_id, question->name)) {
      std::erase_if(*found,
                    [&](const auto& a) { return question->type != (a.contains(':') ? kDnsAaaa : kDnsA); });
      auto addresses = co_await without_refusing(container_id, std::move(*found));
      shuffle(addresses, entropy_);
      co_return dns_answer(query, addresses);
    }
  }
  auto response = co_await kernel_.forward_dns(query, upstreams(container_id), via);
  if (response) co_return *response;
  // An unknown name without a dot does not exist. For other names, the truth is that no server responded.
  co_return dns_error(query, question->name.contains('.') ? kServerFailure : kNoSuchName);
}

}  // namespace panal
