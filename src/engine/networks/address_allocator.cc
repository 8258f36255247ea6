#include "engine/networks/address_allocator.h"

#include <algorithm>

#include "engine/networks/lan_reservation.h"
#include "network/ipv4.h"
#include "network/paired_ipv6.h"
#include "network/pool.h"

namespace panal {

void clear_addresses(Endpoint& endpoint) {
  endpoint.ip_address.clear();
  endpoint.gateway.clear();
  endpoint.ip_prefix_len = 0;
  endpoint.ip6_address.clear();
  endpoint.gateway6.clear();
  endpoint.ip6_prefix_len = 0;
}

std::set<IpAddress> AddressAllocator::used_addresses(const Network& network) const {
  std::set<IpAddress> out;
  const auto mark_used = [&](const std::string& text) {
    if (auto ip = parse_ip(text.substr(0, text.find('/')))) out.insert(*ip);
  };
  for (const auto& pool : network.pools) out.merge(reserved_addresses(pool));
  for (const auto& [id, member] : registry_.members(network.id)) {
    mark_used(member.address_cidr);
    mark_used(member.address6_cidr);
  }
  if (const auto* lan = dynamic_cast<const LanReservation*>(hooks_.swarm);
      lan && uses_parent_interface(network.driver))
    mark_used(lan->reserved_lan_address());
  // A bridge that the user has created may have host addresses in addition to the gateway.
  if (network.driver == "bridge" && network.interface_preexists)
    for (const auto& assigned : kernel_.bridge_addresses(network.bridge).value_or(std::vector<std::string>{}))
      mark_used(assigned);
  return out;
}

// Chooses an address of one IP version: `requested` if it is set, or else `previous` if it is free, or else
// the lowest free one, as in Docker. One to which the ingress proxy may still send requests comes last. It
// reserves nothing.
Result<AddressAllocator::Allocation> AddressAllocator::allocate(const Network& network, bool ipv6,
                                                                const std::string& requested,
                                                                const std::string& previous) const {
  struct Choice {
    const IpamPool* pool;
    IpSubnet subnet, range;
  };
  std::vector<Choice> choices;
  for (const auto& pool : network.pools)
    if (const auto subnet = parse_subnet(pool.subnet); subnet && subnet->base.ipv6 == ipv6)
      choices.push_back({&pool, *subnet, parse_subnet(pool.ip_range).value_or(*subnet)});

  auto used = used_addresses(network);
  if (!requested.empty()) {
    const auto ip = parse_ip(requested);
    if (!ip || ip->ipv6 != ipv6)
      return fail(Code::kInvalid, std::string("invalid IPv") + (ipv6 ? "6" : "4") + " address: " + requested);
    const auto match =
        std::ranges::find_if(choices, [&](const Choice& choice) { return choice.subnet.contains(*ip); });
    if (match == choices.end())
      return fail(Code::kInvalid, "invalid config for network " + network.name +
                                      ": no configured subnet contains IP address " + requested);
    // On an overlay network, the leader has allocated the address.
    if (network.driver != "overlay" && used.contains(*ip))
      return fail(Code::kForbidden, "Address already in use");
    return Allocation{*ip, match->pool};
  }

  // A static address stays reserved while its container is stopped.
  if (hooks_.static_allocations)
    for (const auto& address : hooks_.static_allocations->static_addresses(network.name))
      if (const auto ip = parse_ip(address)) used.insert(*ip);
  if (const auto ip = parse_ip(previous); ip && !used.contains(*ip))
    for (const auto& choice : choices)
      if (choice.range.contains(*ip)) return Allocation{*ip, choice.pool};
  std::set<IpAddress> used_or_proxied = used;
  if (hooks_.proxy && !ipv6)
    for (const auto& address : hooks_.proxy->proxied_addresses())
      if (const auto ip = parse_ip(address)) used_or_proxied.insert(*ip);
  for (const auto* skipped : {&used_or_proxied, &used})
    for (const auto& choice : choices)
      if (const auto ip = find_free_ip(choice.subnet, choice.range, *skipped, {}))
        return Allocation{*ip, choice.pool};
  return fail(Code::kForbidden, std::string("no available IPv") + (ipv6 ? "6" : "4") +
                                    " addresses on this network's address pools: " + network.name + " (" +
                                    network.id + ")");
}

static bool has_ipv6_disabled(const Container& container, const Endpoint& endpoint) {
  return disables_ipv6(container.host.sysctls) ||
         std::ranges::any_of(endpoint_options_of(endpoint).sysctls, [](const auto& sysctl) {
           return sysctl.first == "net/ipv6/conf/IFNAME/disable_ipv6" && sysctl.second != "0";
         });
}

// As in Docker, an auxiliary address with a special name replaces the host as the gateway of a bridge
// network.
static std::string endpoint_gateway(const Network& network, const IpamPool& pool, bool ipv6) {
  const auto router = pool.auxiliary.find(ipv6 ? "DefaultGatewayIPv6" : "DefaultGatewayIPv4");
  return network.driver == "bridge" && router != pool.auxiliary.end() ? router->second : pool.gateway;
}

// Returns `address`, or "" if it lies in a subnet of a disabled IP version and is ignored with that subnet.
static std::string unless_unused(const Network& network, const std::string& address) {
  const auto ip = parse_ip(address);
  for (const IpamPool& pool : network.unused_pools)
    if (const auto subnet = parse_subnet(pool.subnet); ip && subnet && subnet->contains(*ip)) return "";
  return address;
}

Result<> AddressAllocator::assign(const Container& container, const Network& network, Endpoint& endpoint,
                                  const std::string& requested) const {
  // A macvlan or ipvlan network has a gateway unless it is isolated or routed (ipvlan's L3 modes). An overlay
  // network has none.
  const bool has_gateway = uses_parent_interface(network.driver)
                               ? !is_isolated(network) && !parent_options_of(network).is_routed()
                               : network.driver == "bridge" && !network.internal;
  clear_addresses(endpoint);
  const std::string requested4 = unless_unused(network, requested);
  const std::string requested6 = unless_unused(network, endpoint.ipam.ipv6_address);

  Ip4 mac_suffix = 0;  // The low 32 bits of the endpoint's first address.
  if (pool_of(network, /*ipv6=*/false) || !requested4.empty()) {
    TRY(const Allocation ipv4, allocate(network, /*ipv6=*/false, requested4, endpoint.previous_address));
    mac_suffix = static_cast<Ip4>(ipv4.address.value);
    endpoint.ip_address = format_ip(ipv4.address);
    endpoint.ip_prefix_len = parse_subnet(ipv4.pool->subnet)->prefix;
    if (has_gateway) endpoint.gateway = endpoint_gateway(network, *ipv4.pool, /*ipv6=*/false);
  }

  // A container that disables IPv6 gets no IPv6 address, unless it would then have no address at all.
  const bool skips_ipv6 = !endpoint.ip_address.empty() && has_ipv6_disabled(container, endpoint);
  if (!skips_ipv6 && (pool_of(network, /*ipv6=*/true) || !requested6.empty())) {
    // On an overlay network, the IPv6 address is derived from the IPv4 address.
    const std::string paired =
        network.driver == "overlay" ? paired_ipv6_address(network.pools, endpoint.ip_address) : "";
    if (!paired.empty() && !requested6.empty())
      return fail(Code::kUnsupported,
                  "cannot set an IPv6 address on an overlay network, where it is derived from the IPv4 "
                  "address; remove --ip6");
    TRY(const Allocation ipv6,
        allocate(network, /*ipv6=*/true, paired.empty() ? requested6 : paired, endpoint.previous_address6));
    if (endpoint.ip_address.empty()) mac_suffix = static_cast<Ip4>(ipv6.address.value);
    endpoint.ip6_address = format_ip(ipv6.address);
    endpoint.ip6_prefix_len = parse_subnet(ipv6.pool->subnet)->prefix;
    if (has_gateway) endpoint.gateway6 = endpoint_gateway(network, *ipv6.pool, /*ipv6=*/true);
  }

  // A disconnect clears `mac_address`, so one that is set here was requested. It is kept for later runs.
  // Without one, and always on an overlay network, the MAC address is derived from the IP address.
  if (endpoint.requested_mac.empty() && !endpoint.mac_address.empty())
    endpoint.requested_mac = endpoint.mac_address;
  endpoint.mac_address = endpoint.requested_mac.empty() || network.driver == "overlay"
                             ? mac_for_ip(mac_suffix)
                             : endpoint.requested_mac;
  if (network.driver != "ipvlan") return {};
  if (!endpoint.requested_mac.empty())
    return fail(Code::kInvalid, "ipvlan interfaces do not support custom mac address assignment");
  endpoint.mac_address.clear();  // ipvlan interfaces use the MAC address of their parent.
  return {};
}

}  // namespace panal
