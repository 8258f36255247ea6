// Connects containers to networks: it allocates their addresses, creates their interfaces and sets their
// default routes.
#include <algorithm>

#include "base/text.h"
#include "engine/networks/networks.h"
#include "network/address.h"
#include "network/endpoint_options.h"
#include "network/overlay_options.h"
#include "network/paired_ipv6.h"
#include "swarm/assignments.h"

namespace panal {

BridgeOptions bridge_options_of(const Network& network) {
  auto parsed = network.driver == "bridge" ? parse_bridge_options(network.options) : BridgeOptions{};
  return parsed ? *parsed : BridgeOptions{};
}

static EndpointOptions options_of(const Endpoint& endpoint) {
  return parse_endpoint_options(endpoint.driver_opts).value_or(EndpointOptions{});
}

std::string interface_name(const Network& network, const Endpoint& endpoint, int index) {
  if (const auto own = options_of(endpoint).interface; !own.empty() && !network.ingress) return own;
  return bridge_options_of(network).interface_prefix + std::to_string(index);
}

std::string default_gateway_of(const Network& network, const Endpoint& endpoint, bool ipv6) {
  const std::string& gateway = ipv6 ? endpoint.gateway6 : endpoint.gateway;
  const std::string& address = ipv6 ? endpoint.ip6_address : endpoint.ip_address;
  if (!gateway.empty() || address.empty() || !uses_parent_interface(network.driver)) return gateway;
  if (is_isolated(network) || !parent_options_of(network).is_routed()) return "";
  return ipv6 ? "::" : "0.0.0.0";
}

std::set<IpAddress> Networks::used_addresses(const Network& network) const {
  std::set<IpAddress> out;
  const auto mark_used = [&](const std::string& text) {
    if (auto ip = parse_ip(text.substr(0, text.find('/')))) out.insert(*ip);
  };
  for (const auto& pool : network.pools) {
    if (const auto subnet = parse_subnet(pool.subnet); subnet && !subnet->base.ipv6 && subnet->prefix < 31)
      out.insert({subnet->first(), subnet->last()});  // The network and broadcast addresses.
    mark_used(pool.gateway);
    for (const auto& [name, address] : pool.auxiliary) mark_used(address);
  }
  for (const auto& [id, member] : members(network.id)) {
    mark_used(member.address_cidr);
    mark_used(member.address6_cidr);
  }
  if (network.driver == "bridge" && network.interface_preexists)
    for (const auto& assigned : kernel_.bridge_addresses(network.bridge).value_or(std::vector<std::string>{}))
      mark_used(assigned);
  return out;
}

Result<Networks::Allocation> Networks::allocate_address(const Network& network, bool ipv6,
                                                        const std::string& requested,
                                                        const std::string& previous) {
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
    if (network.driver != "overlay" && used.contains(*ip))
      return fail(Code::kForbidden, "Address already in use");
    return Allocation{*ip, match->pool};
  }
  // A static address stays reserved while its container is stopped.
  if (fixed_addresses)
    for (const auto& fixed : fixed_addresses(network.name))
      if (const auto ip = parse_ip(fixed)) used.insert(*ip);
  if (const auto ip = parse_ip(previous); ip && !used.contains(*ip))
    for (const auto& choice : choices)
      if (choice.range.contains(*ip)) return Allocation{*ip, choice.pool};
  for (const auto& choice : choices)
    if (const auto ip = find_free_ip(choice.subnet, choice.range, used, {}))  // The lowest, as in Docker.
      return Allocation{*ip, choice.pool};
  return fail(Code::kForbidden, std::string("no available IPv") + (ipv6 ? "6" : "4") +
                                    " addresses on this network's address pools: " + network.name + " (" +
                                    network.id + ")");
}

static Networks::Member member_of(const Container& container, const Endpoint& endpoint,
                                  const Network& network) {
  Networks::Member member{
      container.id, container.name,           endpoint.endpoint_id, endpoint.mac_address, "", "", {},
      "",           endpoint.gateway_priority};
  if (!endpoint.ip_address.empty())
    member.address_cidr = endpoint.ip_address + "/" + std::to_string(endpoint.ip_prefix_len);
  if (!endpoint.ip6_address.empty())
    member.address6_cidr = endpoint.ip6_address + "/" + std::to_string(endpoint.ip6_prefix_len);
  // Unrelated containers share these networks, so they have no DNS names.
  if (network.name == "bridge" || network.ingress || is_egress_endpoint(container, network.name))
    return member;
  member.names = endpoint.dns_names;
  if (const auto stack = container.config.labels.find(kStackNamespaceLabel);
      container.managed_by_swarm && stack != container.config.labels.end())
    member.stack = stack->second;
  return member;
}

Task<Result<>> Networks::ensure_egress_bridge() {
  auto lock = co_await egress_mutex_.lock(loop_);  // The record exists before the bridge does.
  if (find(kEgressBridge)) co_return Result<>{};
  Network network;
  network.name = kEgressBridge;
  network.options = {{"com.docker.network.bridge.enable_icc", "false"},
                     {"com.docker.network.bridge.enable_ip_masquerade", "true"},
                     {"com.docker.network.bridge.name", kEgressBridge}};
  auto created = co_await create(network);
  if (!created && created.error().code != Code::kConflict) co_return std::unexpected(created.error());
  co_return Result<>{};
}

// For a standalone container on a swarm network, the leader allocates the address and sends the network's
// definition.
Task<Result<>> Networks::attach_if_cluster(const Container& container, const std::string& network_name,
                                           Endpoint& endpoint, std::string& address) {
  endpoint.attachment.clear();
  const auto known = find(network_name);
  const bool is_local = known && (*known)->driver != "overlay" && (*known)->scope != "swarm";
  if (container.managed_by_swarm || !attach_cluster || is_local) co_return Result<>{};
  endpoint.attachment = entropy_.swarm_id();
  auto attachment = co_await attach_cluster(container, network_name, endpoint);
  if (!attachment) {
    endpoint.attachment.clear();
    if (!known && attachment.error().code == Code::kNotFound) co_return std::unexpected(known.error());
    co_return std::unexpected(attachment.error());
  }
  if (!attachment->address.empty()) address = attachment->address.substr(0, attachment->address.find('/'));
  co_return Result<>{};
}

Task<Result<>> Networks::connect(const Container& container, const std::string& network_name,
                                 Endpoint& endpoint, int index, DefaultRoutes routes) {
  std::string requested = endpoint.ipam.ipv4_address;
  CO_TRYV(co_await attach_if_cluster(container, network_name, endpoint, requested));
  auto result = co_await attach_endpoint(container, network_name, endpoint, index, routes, requested);
  if (!result && !endpoint.attachment.empty()) detach_cluster(std::exchange(endpoint.attachment, ""));
  co_return result;
}

AttachPlan Networks::attach_plan(const Container& container, const Network& network, const Endpoint& endpoint,
                                 DefaultRoutes routes) const {
  const BridgeOptions options = bridge_options_of(network);
  AttachPlan plan;
  plan.ns_path = namespace_path(container.id);
  plan.name = interface_name(network, endpoint, endpoint.index);
  plan.host_name = host_interface_name(container, endpoint.index);
  plan.mac = endpoint.mac_address;
  plan.sysctls = options_of(endpoint).sysctls;
  if (!endpoint.ip_address.empty())
    plan.addresses.push_back(endpoint.ip_address + "/" + std::to_string(endpoint.ip_prefix_len));
  if (!endpoint.ip6_address.empty())
    plan.addresses.push_back(endpoint.ip6_address + "/" + std::to_string(endpoint.ip6_prefix_len));
  for (const auto& ip : endpoint.ipam.link_local_ips)
    plan.addresses.push_back(ip + (ip.contains(':') ? "/64" : "/16"));
  if (const auto gateway = default_gateway_of(network, endpoint, false); routes.ipv4 && !gateway.empty())
    plan.gateways.push_back(gateway);
  if (const auto gateway = default_gateway_of(network, endpoint, true); routes.ipv6 && !gateway.empty())
    plan.gateways.push_back(gateway);
  const auto is_ingress = [&](const std::string& id) {
    return networks_.contains(id) && networks_.at(id).ingress;
  };
  if (!endpoint.gateway.empty() && std::ranges::any_of(networks_of_.at(container.id), is_ingress)) {
    plan.reply_address = endpoint.ip_address;  // The default route leads to the mesh.
    plan.reply_gateway = endpoint.gateway;
  }
  if (network.driver == "overlay") {
    plan.bridge = "br0";
    plan.bridge_ns = sandbox_path(network.id);
    plan.mtu = parse_overlay_options(network.options).value_or(OverlayOptions{}).mtu;
    const auto own = parse_ip(endpoint.ip_address);
    for (const auto& pool : network.pools)
      if (const auto subnet = parse_subnet(pool.subnet);
          own && subnet && !subnet->base.ipv6 && !subnet->contains(*own))
        plan.on_link.push_back(pool.subnet);
  } else if (uses_parent_interface(network.driver)) {
    const ParentOptions parent = parent_options_of(network);
    plan.parent = {network.driver, network.bridge, parent.mode, parent.flag};
    plan.mtu = parent.mtu;
  } else {
    plan.bridge = network.bridge;
    plan.mtu = options.mtu;
    plan.isolated = !options.icc;
    plan.publishes_ports = container.host.publish_all_ports || !container.host.port_bindings.empty();
  }
  return plan;
}

static bool has_ipv6_disabled(const Container& container, const Endpoint& endpoint) {
  return disables_ipv6(container.host.sysctls) ||
         std::ranges::any_of(options_of(endpoint).sysctls, [](const auto& sysctl) {
           return sysctl.first == "net/ipv6/conf/IFNAME/disable_ipv6" && sysctl.second != "0";
         });
}

Result<> Networks::assign_addresses(const Container& container, const Network& network, Endpoint& endpoint,
                                    const std::string& requested) {
  const bool has_gateway = uses_parent_interface(network.driver)
                               ? !is_isolated(network) && !parent_options_of(network).is_routed()
                               : network.driver == "bridge" && !network.internal;
  endpoint.ip_address.clear();
  endpoint.gateway.clear();
  endpoint.ip_prefix_len = 0;
  endpoint.ip6_address.clear();
  endpoint.gateway6.clear();
  endpoint.ip6_prefix_len = 0;
  Ip4 mac_suffix = 0;
  if (pool_of(network, false) || !requested.empty()) {
    TRY(const Allocation ipv4, allocate_address(network, false, requested, endpoint.previous_address));
    mac_suffix = static_cast<Ip4>(ipv4.address.value);
    endpoint.ip_address = format_ip(ipv4.address);
    endpoint.ip_prefix_len = parse_subnet(ipv4.pool->subnet)->prefix;
    if (has_gateway) endpoint.gateway = ipv4.pool->gateway;
  }
  const bool skips_ipv6 = !endpoint.ip_address.empty() && has_ipv6_disabled(container, endpoint);
  if (!skips_ipv6 && (pool_of(network, true) || !endpoint.ipam.ipv6_address.empty())) {
    const std::string paired =
        network.driver == "overlay" ? paired_ipv6_address(network.pools, endpoint.ip_address) : "";
    if (!paired.empty() && !endpoint.ipam.ipv6_address.empty())
      return fail(Code::kUnsupported,
                  "cannot set an IPv6 address on an overlay network, where it is derived from the IPv4 "
                  "address; remove --ip6");
    TRY(const Allocation ipv6,
        allocate_address(network, true, paired.empty() ? endpoint.ipam.ipv6_address : paired,
                         endpoint.previous_address6));
    if (endpoint.ip_address.empty()) mac_suffix = static_cast<Ip4>(ipv6.address.value);
    endpoint.ip6_address = format_ip(ipv6.address);
    endpoint.ip6_prefix_len = parse_subnet(ipv6.pool->subnet)->prefix;
    if (has_gateway) endpoint.gateway6 = ipv6.pool->gateway;
  }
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

Task<Result<>> Networks::attach_endpoint(const Container& container, const std::string& network_name,
                                         Endpoint& endpoint, int index, DefaultRoutes routes,
                                         const std::string& requested) {
  CO_TRY(const Network* found, find(network_name));
  const Network network = *found;
  if (network.config_only)
    co_return fail(Code::kForbidden, "cannot create endpoint on configuration-only network " + network.name);
  if (network.pools.empty())
    co_return fail(Code::kForbidden, "container cannot be connected to network " + network.name);
  CO_TRYV(assign_addresses(container, network, endpoint, requested));
  if (endpoint.endpoint_id.empty()) endpoint.endpoint_id = entropy_.hex_id();
  endpoint.network_id = network.id;
  endpoint.index = index;
  endpoint.dns_names.clear();
  std::vector<std::string> names = {container.name};
  names.insert(names.end(), endpoint.aliases.begin(), endpoint.aliases.end());
  names.insert(names.end(), {container.id.substr(0, 12), container.hostname});
  if (network.name == "bridge") names.clear();  // The default bridge has no DNS.
  for (const auto& name : names)
    if (!name.empty() && std::ranges::find(endpoint.dns_names, name) == endpoint.dns_names.end())
      endpoint.dns_names.push_back(name);
  members_[network.id][container.id] =
      member_of(container, endpoint, network);  // Reserves the address before the first co_await.
  networks_of_[container.id].push_back(network.id);

  const std::string ns = namespace_path(container.id);
  Result<> result;
  if (network.ingress) {
    result = co_await kernel_.attach_mesh(ns, "t-" + host_interface_name(container, index).substr(4),
                                          interface_name(network, endpoint, index), endpoint.ip_address);
  } else {
    // The parent may have appeared or been recreated since.
    if (uses_parent_interface(network.driver)) (void)co_await ensure_host_interface(network);
    result = co_await kernel_.attach(attach_plan(container, network, endpoint, routes));
  }
  if (!result) {
    members_[network.id].erase(container.id);
    std::erase(networks_of_[container.id], network.id);
    co_return std::unexpected(wrap("failed to set up container networking", result.error()));
  }
  events_.publish("network", "connect", network.id,
                  {{"container", container.id}, {"name", network.name}, {"type", network.driver}});
  co_return Result<>{};
}

Task<Result<>> Networks::disconnect(const Container& container, const std::string& network_name,
                                    Endpoint& endpoint, int index, bool namespace_gone) {
  const Network* found = network_of(network_name, endpoint);
  const std::string id = found ? found->id : endpoint.network_id;
  // The kernel destroys a namespace asynchronously. A macvlan or ipvlan interface is therefore removed
  // explicitly, or a restarted container would find its address in use.
  const bool needs_detach =
      !namespace_gone || (found && uses_parent_interface(found->driver) && endpoint.index >= 0);
  const std::string interface =
      interface_name(found ? *found : Network{}, endpoint, namespace_gone ? endpoint.index : index);
  const bool was_member = members_[id].erase(container.id) != 0;
  std::erase(networks_of_[container.id], id);
  if (networks_of_[container.id].empty()) {
    networks_of_.erase(container.id);
    custom_dns_.erase(container.id);
  }
  Result<> result;
  if (needs_detach) result = co_await kernel_.detach(namespace_path(container.id), interface);
  if (!endpoint.ip_address.empty()) endpoint.previous_address = endpoint.ip_address;
  if (!endpoint.ip6_address.empty()) endpoint.previous_address6 = endpoint.ip6_address;
  endpoint.ip_address.clear();
  endpoint.gateway.clear();
  endpoint.endpoint_id.clear();
  endpoint.ip_prefix_len = 0;
  endpoint.mac_address.clear();
  endpoint.index = -1;
  endpoint.ip6_address.clear();
  endpoint.gateway6.clear();
  endpoint.ip6_prefix_len = 0;
  if (!endpoint.attachment.empty() && detach_cluster) detach_cluster(std::exchange(endpoint.attachment, ""));
  if (const Network* current = network_of(network_name, endpoint); current && was_member)
    events_.publish("network", "disconnect", id,
                    {{"container", container.id}, {"name", network_name}, {"type", current->driver}});
  co_return result;
}

void Networks::rename_container(const Container& container, const std::string& old_name) {
  if (is_up(container.state.phase)) adopt_builtin(container);
  for (const auto& [name, endpoint] : container.networks) {
    const auto members = members_.find(endpoint.network_id);
    if (members == members_.end()) continue;
    if (const auto member = members->second.find(container.id); member != members->second.end()) {
      member->second.container_name = container.name;
      std::ranges::replace(member->second.names, old_name, container.name);
    }
  }
}

void Networks::adopt(const Container& container, const std::string& network_name, const Endpoint& endpoint) {
  const Network* found = network_of(network_name, endpoint);
  if (!found || (endpoint.ip_address.empty() && endpoint.ip6_address.empty())) return;
  members_[found->id][container.id] = member_of(container, endpoint, *found);
  networks_of_[container.id].push_back(found->id);
}

Task<Result<bool>> Networks::restore(const Container& container, const std::string& network_name,
                                     Endpoint& endpoint) {
  auto found = find(network_name);
  if (!found || endpoint.index < 0) co_return false;
  const Network network = **found;
  if (uses_parent_interface(network.driver)) {
    CO_TRY(const auto interfaces, co_await kernel_.list_subinterfaces(namespace_path(container.id)));
    if (std::ranges::find(interfaces, interface_name(network, endpoint, endpoint.index)) != interfaces.end())
      co_return false;
  } else if (network.driver != "bridge" ||
             kernel_.interface_exists(host_interface_name(container, endpoint.index))) {
    co_return false;
  }
  members_[network.id].erase(container.id);  // Frees the address for the new endpoint.
  std::erase(networks_of_[container.id], network.id);
  Endpoint restored = endpoint;
  restored.ipam = {endpoint.ip_address, endpoint.ip6_address};
  CO_TRYV(
      co_await attach_endpoint(container, network_name, restored, endpoint.index, {}, endpoint.ip_address));
  restored.ipam = endpoint.ipam;
  endpoint = std::move(restored);
  co_return true;
}

Task<void> Networks::remove_stale_veths(const std::set<std::string>& ids,
                                        const std::set<std::string>& known) {
  std::set<std::string> prefixes;  // Another engine on this host uses similar interface names.
  for (const auto& id : ids) prefixes.insert("veth" + id.substr(0, 7));
  const auto host_interfaces = kernel_.list_interfaces("veth");
  if (!host_interfaces) co_return;
  for (const auto& name : *host_interfaces)
    if (name.size() > 11 && prefixes.contains(name.substr(0, 11)) && !known.contains(name))
      (void)co_await kernel_.remove_interface(name);
}

// Removes only interfaces with the engine's names, because a container may have created some of its own.
Task<void> Networks::remove_stale_subinterfaces(const Container& container) {
  if (std::ranges::none_of(networks_,
                           [](const auto& network) { return uses_parent_interface(network.second.driver); }))
    co_return;
  const auto interfaces = co_await kernel_.list_subinterfaces(namespace_path(container.id));
  if (!interfaces) co_return;
  std::set<std::string> known;
  for (const auto& [name, endpoint] : container.networks)
    if (const Network* network = network_of(name, endpoint))
      known.insert(interface_name(*network, endpoint, endpoint.index));
  const auto is_engine_interface = [&](const std::string& name) {  // The temporary or the final name.
    return name.starts_with("veth" + container.id.substr(0, 7)) ||
           (name.starts_with("eth") && parse_int(name.substr(3)).has_value());
  };
  for (const auto& name : *interfaces)
    if (is_engine_interface(name) && !known.contains(name))
      (void)co_await kernel_.detach(namespace_path(container.id), name);
}

std::vector<std::string> Networks::gateway_order(const Container& container) const {
  std::vector<std::string> order;
  for (const auto& [name, e] : container.networks) order.push_back(name);
  std::ranges::stable_sort(order, {}, [&](const std::string& name) {
    auto network = find(name);
    if (is_egress_endpoint(container, name)) return std::pair{std::numeric_limits<int>::max(), 0};
    const int rank = !network ? 3 : (*network)->ingress ? 0 : name == container.host.network_mode ? 1 : 2;
    return std::pair{
        rank == 0 ? std::numeric_limits<int>::min() : -container.networks.at(name).gateway_priority, rank};
  });
  return order;
}

Task<Result<>> Networks::update_default_routes(const Container& container) {
  DefaultRoutes has_route;
  for (const auto& name : gateway_order(container)) {
    auto network = find(name);
    const Endpoint& endpoint = container.networks.at(name);
    if (!network || endpoint.index < 0) continue;
    if ((*network)->ingress) has_route.ipv4 = true;  // The mesh provides the default route.
    std::vector<std::string> gateways;
    const std::string ipv4 = default_gateway_of(**network, endpoint, false);
    const std::string ipv6 = default_gateway_of(**network, endpoint, true);
    if (!has_route.ipv4 && !ipv4.empty()) gateways.push_back(ipv4);
    if (!has_route.ipv6 && !ipv6.empty()) gateways.push_back(ipv6);
    has_route.ipv4 |= !ipv4.empty();
    has_route.ipv6 |= !ipv6.empty();
    if (!gateways.empty())
      CO_TRYV(co_await kernel_.set_gateways(namespace_path(container.id),
                                            interface_name(**network, endpoint, endpoint.index),
                                            std::move(gateways)));
  }
  co_return Result<>{};
}

std::vector<std::string> Networks::host_gateways() const {
  std::vector<std::string> out = options_.defaults.host_gateways;
  if (!out.empty()) return out;
  for (const auto& [id, network] : networks_)
    if (network.name == "bridge")
      for (const auto& pool : network.pools) out.push_back(pool.gateway);
  return out;
}

}  // namespace panal
