#include "engine/networks/network_endpoints.h"

#include <algorithm>

#include "base/text.h"
#include "io/mesh_protocols.h"
#include "network/ipv4.h"
#include "network/overlay_options.h"
#include "swarm/assignments.h"

namespace panal {

// Returns the container's name, aliases, short ID and hostname, without duplicates.
static std::vector<std::string> dns_names_of(const Container& container, const Endpoint& endpoint) {
  std::vector<std::string> out;
  const auto add = [&out](const std::string& name) {
    if (!name.empty() && std::ranges::count(out, name) == 0) out.push_back(name);
  };
  add(container.name);
  std::ranges::for_each(endpoint.aliases, add);
  add(container.id.substr(0, 12));
  add(container.hostname);
  return out;
}

// Returns the registry's entry for an endpoint, which reserves its addresses and holds its DNS names.
static NetworkMember member_of(const Container& container, const Endpoint& endpoint, const Network& network) {
  NetworkMember member{.container_id = container.id,
                       .container_name = container.name,
                       .endpoint_id = endpoint.endpoint_id,
                       .mac = endpoint.mac_address,
                       .gateway_priority = endpoint.gateway_priority};
  if (!endpoint.ip_address.empty())
    member.address_cidr = endpoint.ip_address + "/" + std::to_string(endpoint.ip_prefix_len);
  if (!endpoint.ip6_address.empty())
    member.address6_cidr = endpoint.ip6_address + "/" + std::to_string(endpoint.ip6_prefix_len);
  // Unrelated containers share these networks, so they have no DNS names.
  if (network.name == "bridge" || network.ingress || is_egress_endpoint(container, network.name))
    return member;
  member.names = endpoint.dns_names;
  if (const auto stack = container.config.labels.find(kStackLabel);
      container.managed_by_swarm && stack != container.config.labels.end())
    member.stack = stack->second;
  return member;
}

// Returns the lowest interface number that is free, and whose name no other endpoint of the container has or
// has chosen.
static Result<int> choose_interface_index(const NetworkRegistry& registry, const Container& container,
                                          const Network& network, const Endpoint& endpoint) {
  std::set<int> indexes;
  std::map<std::string, std::string> owners;  // The network of each interface name.
  const Network unknown;                      // Stands for a swarm network that this node does not have yet.
  for (const auto& [name, other] : container.networks) {
    if (&other == &endpoint) continue;
    const Network* found = registry.network_of(name, other);
    const Network& other_network = found ? *found : unknown;
    indexes.insert(other.index);
    if (other.index >= 0 || !chosen_interface_name(other_network, other).empty())
      owners[interface_name(other_network, other, other.index)] = name;
  }

  const std::string chosen = chosen_interface_name(network, endpoint);
  if (const auto owner = owners.find(chosen); owner != owners.end())
    return fail(Code::kForbidden, "cannot name the interface on network " + network.name + " " + chosen +
                                      ": the container's interface on network " + owner->second +
                                      " has that name");
  int index = chosen.empty() ? 0 : kFirstChosenNameIndex;
  while (indexes.contains(index) || owners.contains(interface_name(network, endpoint, index))) ++index;
  return index;
}

static void publish_event(Events& events, std::string action, const Network& network,
                          const Container& container) {
  events.publish("network", std::move(action), network.id,
                 {{"container", container.id}, {"name", network.name}, {"type", network.driver}});
}

// Requests an attachment from the leader if a standalone container connects to a network that is not local.
// The leader sends the network's definition and allocates the address, which replaces `address`.
Task<Result<>> NetworkEndpoints::attach_to_swarm(const Container& container, const std::string& network_name,
                                                 Endpoint& endpoint, std::string& address) {
  endpoint.attachment.clear();
  const auto known = deps_.registry.find(network_name);
  const bool is_local = known && (*known)->driver != "overlay" && (*known)->scope != "swarm";
  // A task needs no attachment, because its assignment already contains its networks and addresses.
  if (container.managed_by_swarm || !deps_.hooks.swarm || is_local) co_return Result<>{};
  endpoint.attachment = deps_.entropy.swarm_id();
  auto attachment = co_await deps_.hooks.swarm->attach(container, network_name, endpoint);
  if (!attachment) {
    endpoint.attachment.clear();
    // If the swarm does not have the network either, the user gets the usual "network not found" error.
    if (!known && attachment.error().code == Code::kNotFound) co_return std::unexpected(known.error());
    co_return std::unexpected(attachment.error());
  }
  if (!attachment->address.empty()) address = attachment->address.substr(0, attachment->address.find('/'));
  co_return Result<>{};
}

void NetworkEndpoints::detach_from_swarm(Endpoint& endpoint) {
  if (!endpoint.attachment.empty() && deps_.hooks.swarm)
    deps_.hooks.swarm->detach(std::exchange(endpoint.attachment, ""));
}

Task<Result<>> NetworkEndpoints::connect(const Container& container, const std::string& network_name,
                                         Endpoint& endpoint, DefaultRoutes routes) {
  std::string requested = endpoint.ipam.ipv4_address;
  CO_TRYV(co_await attach_to_swarm(container, network_name, endpoint, requested));
  auto result =
      co_await attach_endpoint(container, network_name, endpoint, /*index=*/std::nullopt, routes, requested);
  if (!result) detach_from_swarm(endpoint);
  co_return result;
}

// Describes the container's interface on this network, with its addresses and routes, for
// KernelNetwork::attach().
AttachPlan NetworkEndpoints::attach_plan(const Container& container, const Network& network,
                                         const Endpoint& endpoint, DefaultRoutes routes) const {
  AttachPlan plan;
  plan.ns_path = deps_.paths.container(container.id);
  plan.name = interface_name(network, endpoint, endpoint.index);
  plan.host_interface = host_interface_name(container, endpoint.index);
  plan.mac = endpoint.mac_address;
  plan.sysctls = endpoint_options_of(endpoint).sysctls;
  if (!endpoint.ip_address.empty())
    plan.addresses.push_back(endpoint.ip_address + "/" + std::to_string(endpoint.ip_prefix_len));
  if (!endpoint.ip6_address.empty())
    plan.addresses.push_back(endpoint.ip6_address + "/" + std::to_string(endpoint.ip6_prefix_len));
  // The prefix lengths are those of the link-local subnets, fe80::/64 and 169.254.0.0/16.
  for (const auto& ip : endpoint.ipam.link_local_ips)
    plan.addresses.push_back(ip + (is_ipv6_address(ip) ? "/64" : "/16"));

  if (const auto gateway = default_gateway_of(network, endpoint, /*ipv6=*/false);
      routes.ipv4 && !gateway.empty())
    plan.gateways.push_back(gateway);
  if (const auto gateway = default_gateway_of(network, endpoint, /*ipv6=*/true);
      routes.ipv6 && !gateway.empty())
    plan.gateways.push_back(gateway);
  const auto is_ingress = [&](const std::string& id) {
    const Network* other = deps_.registry.find_by_id(id);
    return other && other->ingress;
  };
  // On the ingress network, replies from a published UDP port are routed into the mesh. Those from this
  // endpoint's address must leave through its own gateway instead.
  if (!endpoint.gateway.empty() &&
      std::ranges::any_of(deps_.registry.networks_of(container.id), is_ingress)) {
    plan.reply_address = endpoint.ip_address;
    plan.reply_gateway = endpoint.gateway;
  }

  const AnnouncementOptions announcements = announcement_options_of(network);
  plan.announcement_count = announcements.count;
  plan.announcement_interval = announcements.interval;

  if (network.driver == "overlay") {
    // Each overlay network has its own namespace, in which the bridge is called br0.
    plan.bridge = "br0";
    plan.bridge_ns = deps_.paths.overlay(network.id);
    plan.mtu = parse_overlay_options(network.options).value_or(OverlayOptions{}).mtu;
    // The network's other IPv4 subnets are on the same link, so they need no gateway.
    const auto address = parse_ip(endpoint.ip_address);
    for (const auto& pool : network.pools)
      if (const auto subnet = parse_subnet(pool.subnet);
          address && subnet && !subnet->base.ipv6 && !subnet->contains(*address))
        plan.on_link.push_back(pool.subnet);
  } else if (uses_parent_interface(network.driver)) {
    const ParentOptions parent = parent_options_of(network);
    plan.parent = {network.driver, network.bridge, parent.mode, parent.flag};
    plan.mtu = parent.mtu;
  } else {
    const BridgeOptions options = bridge_options_of(network);
    plan.bridge = network.bridge;
    plan.mtu = options.mtu;
    plan.isolated = !options.icc;
    plan.publishes_ports = container.host.publish_all_ports || !container.host.port_bindings.empty();
  }
  return plan;
}

static std::vector<MeshAttachPlan::Ports> mesh_datagram_ports(const Endpoint& endpoint,
                                                              const HostConfig& host) {
  std::vector<MeshAttachPlan::Ports> out;
  for (const auto& [protocol, option] :
       {std::pair{"udp", kMeshUdpPortsOption}, {"sctp", kMeshSctpPortsOption}})
    if (const auto list = endpoint.driver_opts.find(option); list != endpoint.driver_opts.end())
      for (const auto& text : split(list->second, ','))
        if (const auto range = parse_port_range(text)) out.push_back({protocol, range->first, range->second});

  for (const auto& [name, bindings] : host.port_bindings) {
    const auto port = parse_port_range(name.substr(0, name.find('/')));
    if (!port || !name.ends_with("/udp")) continue;
    const auto has_port = [number = port->first](const MeshAttachPlan::Ports& ports) {
      return ports.protocol == "udp" && ports.first <= number && number <= ports.last;
    };
    if (std::ranges::any_of(out, has_port)) out.push_back({kUdpSharedWithHost, port->first, port->first});
  }
  return out;
}

// Does the node-local part of connect(): assigns the addresses, registers the member, creates the interface
// and publishes the event. `requested` is an IPv4 address or empty.
Task<Result<>> NetworkEndpoints::attach_endpoint(const Container& container, const std::string& network_name,
                                                 Endpoint& endpoint, std::optional<int> index,
                                                 DefaultRoutes routes, const std::string& requested) {
  CO_TRY(const Network* found, deps_.registry.find(network_name));
  const Network network = *found;
  if (network.config_only)
    co_return fail(Code::kForbidden, "cannot create endpoint on configuration-only network " + network.name);
  // Only the networks host and none have no pools.
  if (network.pools.empty())
    co_return fail(Code::kForbidden, "container cannot be connected to network " + network.name);

  CO_TRY(const int number,
         index ? Result<int>(*index) : choose_interface_index(deps_.registry, container, network, endpoint));
  CO_TRYV(addresses_.assign(container, network, endpoint, requested));
  if (endpoint.endpoint_id.empty()) endpoint.endpoint_id = deps_.entropy.hex_id();
  endpoint.network_id = network.id;
  endpoint.index = number;
  endpoint.dns_names.clear();
  // The default bridge has no DNS.
  if (network.name != "bridge") endpoint.dns_names = dns_names_of(container, endpoint);
  // This reserves the addresses before the first co_await.
  deps_.registry.add_member(network.id, member_of(container, endpoint, network));
  // The proxy releases no address while it is itself being connected.
  if (deps_.hooks.proxy && !container.is_system)
    co_await deps_.hooks.proxy->wait_for_release(container, endpoint.ip_address);

  const std::string ns = deps_.paths.container(container.id);
  Result<> result;
  if (network.ingress) {
    // The host-side name is that of a veth with "t-" in place of "veth".
    result =
        co_await deps_.kernel.attach_mesh({ns, "t-" + host_interface_name(container, number).substr(4),
                                           interface_name(network, endpoint, number), endpoint.ip_address,
                                           mesh_datagram_ports(endpoint, container.host)});
  } else {
    // The parent may have appeared or been recreated since. If it is still missing, attach() reports that.
    if (uses_parent_interface(network.driver)) (void)co_await deps_.interfaces.ensure(network);
    result = co_await deps_.kernel.attach(attach_plan(container, network, endpoint, routes));
  }
  if (!result) {
    deps_.registry.remove_member(network.id, container.id);
    co_return std::unexpected(wrap("failed to set up container networking", result.error()));
  }
  publish_event(deps_.events, "connect", network, container);
  co_return Result<>{};
}

Task<Result<>> NetworkEndpoints::disconnect(const Container& container, const std::string& network_name,
                                            Endpoint& endpoint) {
  const Network* network = deps_.registry.network_of(network_name, endpoint);
  const std::string interface = interface_name(network ? *network : Network{}, endpoint, endpoint.index);
  const Result<> detached = co_await deps_.kernel.detach(deps_.paths.container(container.id), interface);
  release(container, network_name, endpoint);
  co_return detached;
}

// The namespace outlives the container if another one has joined it, so its removal is not enough.
Task<Result<>> NetworkEndpoints::disconnect_all(Container& container) {
  const Result<> detached = co_await deps_.kernel.detach_all(deps_.paths.container(container.id));
  for (auto& [name, endpoint] : container.networks) release(container, name, endpoint);
  co_return detached;
}

// Frees the addresses of an endpoint whose interface is gone.
void NetworkEndpoints::release(const Container& container, const std::string& network_name,
                               Endpoint& endpoint) {
  const Network* network = deps_.registry.network_of(network_name, endpoint);
  const std::string id = network ? network->id : endpoint.network_id;
  const bool was_member = deps_.registry.remove_member(id, container.id);
  if (deps_.registry.networks_of(container.id).empty()) deps_.resolver.forget(container.id);

  if (!endpoint.ip_address.empty()) endpoint.previous_address = endpoint.ip_address;
  if (!endpoint.ip6_address.empty()) endpoint.previous_address6 = endpoint.ip6_address;
  clear_addresses(endpoint);
  endpoint.endpoint_id.clear();
  endpoint.mac_address.clear();
  endpoint.index = -1;
  detach_from_swarm(endpoint);
  if (const Network* current = deps_.registry.network_of(network_name, endpoint); current && was_member)
    deps_.events.publish("network", "disconnect", id,
                         {{"container", container.id}, {"name", network_name}, {"type", current->driver}});
}

Task<Result<>> NetworkEndpoints::update_default_routes(const Container& container) {
  DefaultRoutes has_route;
  for (const auto& name : deps_.registry.gateway_order(container)) {
    const Network* network = deps_.registry.find(name).value_or(nullptr);
    const Endpoint& endpoint = container.networks.at(name);
    if (!network || endpoint.index < 0) continue;
    std::vector<std::string> gateways;
    const std::string ipv4 = default_gateway_of(*network, endpoint, /*ipv6=*/false);
    const std::string ipv6 = default_gateway_of(*network, endpoint, /*ipv6=*/true);
    if (!has_route.ipv4 && !ipv4.empty()) gateways.push_back(ipv4);
    if (!has_route.ipv6 && !ipv6.empty()) gateways.push_back(ipv6);
    has_route.ipv4 |= !ipv4.empty();
    has_route.ipv6 |= !ipv6.empty();
    if (!gateways.empty())
      CO_TRYV(co_await deps_.kernel.set_gateways(deps_.paths.container(container.id),
                                                 interface_name(*network, endpoint, endpoint.index),
                                                 std::move(gateways)));
  }
  co_return Result<>{};
}

Task<Result<>> NetworkEndpoints::wait_for_swarm_connectivity(const Container& container) {
  if (!deps_.hooks.swarm) co_return Result<>{};
  co_return co_await deps_.hooks.swarm->prepare_connectivity(container);
}

void NetworkEndpoints::rename_container(const Container& container, const std::string& old_name) {
  // The networks host and none are not in `container.networks`, so their member is replaced instead.
  if (is_up(container.state.phase)) adopt_builtin(container);
  deps_.registry.rename_member(container, old_name);
}

// ---- The networks host and none

// Returns the network host or none if the container is on it, or else null.
static const Network* builtin_network(const NetworkRegistry& registry, const Container& container) {
  if (container.config.network_disabled ||
      (container.host.network_mode != "host" && !is_on_none_network(container)))
    return nullptr;
  return registry.find(container.host.network_mode).value_or(nullptr);
}

void NetworkEndpoints::adopt_builtin(const Container& container) {
  if (const Network* network = builtin_network(deps_.registry, container))
    deps_.registry.add_builtin_member(network->id, container);
}

void NetworkEndpoints::connect_builtin(const Container& container) {
  const Network* network = builtin_network(deps_.registry, container);
  if (!network) return;
  adopt_builtin(container);
  publish_event(deps_.events, "connect", *network, container);
}

void NetworkEndpoints::disconnect_builtin(const Container& container) {
  const Network* network = builtin_network(deps_.registry, container);
  if (network && deps_.registry.remove_member(network->id, container.id))
    publish_event(deps_.events, "disconnect", *network, container);
}

// ---- Recovery at daemon startup

void NetworkEndpoints::adopt(const Container& container, const std::string& network_name,
                             const Endpoint& endpoint) {
  const Network* found = deps_.registry.network_of(network_name, endpoint);
  if (!found || (endpoint.ip_address.empty() && endpoint.ip6_address.empty())) return;
  deps_.registry.add_member(found->id, member_of(container, endpoint, *found));
}

Task<Result<bool>> NetworkEndpoints::restore(const Container& container, const std::string& network_name,
                                             Endpoint& endpoint) {
  auto found = deps_.registry.find(network_name);
  if (!found || endpoint.index < 0) co_return false;
  const Network network = **found;
  // A macvlan or ipvlan interface is visible only in the container, and a bridge network's veth also on the
  // host. Interfaces on other kinds of network are not recreated.
  if (uses_parent_interface(network.driver)) {
    CO_TRY(const auto interfaces,
           co_await deps_.kernel.list_subinterfaces(deps_.paths.container(container.id)));
    if (std::ranges::find(interfaces, interface_name(network, endpoint, endpoint.index)) != interfaces.end())
      co_return false;
  } else if (network.driver != "bridge" ||
             deps_.kernel.interface_exists(host_interface_name(container, endpoint.index))) {
    co_return false;
  }

  deps_.registry.remove_member(network.id, container.id);  // Frees the address for the new endpoint.
  Endpoint restored = endpoint;
  restored.ipam = {endpoint.ip_address, endpoint.ip6_address, endpoint.ipam.link_local_ips};
  const auto attached = co_await attach_endpoint(container, network_name, restored, endpoint.index,
                                                 /*routes=*/{}, endpoint.ip_address);
  if (!attached) {
    adopt(container, network_name, endpoint);  // The record and its port rules still have the address.
    co_return fail(attached.error());
  }
  // The addresses were requested only for this restore. The next run may get others.
  restored.ipam = endpoint.ipam;
  restored.requested_mac = endpoint.requested_mac;
  endpoint = std::move(restored);
  co_return true;
}

Task<void> NetworkEndpoints::remove_stale_veths(const std::set<std::string>& ids,
                                                const std::set<std::string>& known) {
  std::set<std::string> prefixes;  // Another engine on this host uses similar interface names.
  for (const auto& id : ids) prefixes.insert(host_interface_prefix(id));
  const auto host_interfaces = deps_.kernel.list_interfaces("veth");
  if (!host_interfaces) co_return;
  for (const auto& name : *host_interfaces)
    if (name.size() > kHostInterfacePrefixLength &&
        prefixes.contains(name.substr(0, kHostInterfacePrefixLength)) && !known.contains(name))
      (void)co_await deps_.kernel.detach(/*ns_path=*/"", name);  // The next startup tries again.
}

// Removes only interfaces with the engine's names, because a container may have created some of its own.
Task<void> NetworkEndpoints::remove_stale_subinterfaces(const Container& container) {
  // Without any macvlan or ipvlan network, the container's namespace is not searched.
  if (std::ranges::none_of(deps_.registry.all(),
                           [](const auto& network) { return uses_parent_interface(network.second.driver); }))
    co_return;
  const auto interfaces = co_await deps_.kernel.list_subinterfaces(deps_.paths.container(container.id));
  if (!interfaces) co_return;
  std::set<std::string> known;
  for (const auto& [name, endpoint] : container.networks)
    if (const Network* network = deps_.registry.network_of(name, endpoint))
      known.insert(interface_name(*network, endpoint, endpoint.index));
  const auto is_engine_interface = [&](const std::string& name) {  // The temporary or the final name.
    return name.starts_with(host_interface_prefix(container.id)) ||
           (name.starts_with("eth") && parse_int(name.substr(3)).has_value());
  };
  for (const auto& name : *interfaces)
    if (is_engine_interface(name) && !known.contains(name))
      // The next startup tries again.
      (void)co_await deps_.kernel.detach(deps_.paths.container(container.id), name);
}

}  // namespace panal
