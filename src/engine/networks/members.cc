// Who is on which network: addresses, interfaces, default routes.
#include <algorithm>

#include "base/text.h"
#include "engine/networks/networks.h"
#include "network/address.h"
#include "network/endpoint_options.h"
#include "network/overlay_options.h"
#include "network/paired_ipv6.h"
#include "swarm/assignments.h"

namespace panal {

BridgeOptions options_of(const Network& n) {
  auto read = n.driver == "bridge" ? read_bridge_options(n.options) : BridgeOptions{};
  return read ? *read : BridgeOptions{};
}

static EndpointOptions options_of(const Endpoint& e) {
  return read_endpoint_options(e.driver_opts).value_or(EndpointOptions{});
}

std::string interface_name(const Network& n, const Endpoint& e, int index) {
  if (const auto own = options_of(e).interface; !own.empty() && !n.ingress) return own;
  return options_of(n).interface_prefix + std::to_string(index);
}

std::string way_out(const Network& n, const Endpoint& e, bool six) {
  const std::string& gateway = six ? e.gateway6 : e.gateway;
  const std::string& address = six ? e.ip6_address : e.ip_address;
  if (!gateway.empty() || address.empty() || !shares_parent(n.driver)) return gateway;
  if (leads_nowhere(n) || !parent_options_of(n).routed()) return "";
  return six ? "::" : "0.0.0.0";
}

std::set<IpAddress> Networks::taken(const Network& n) const {
  std::set<IpAddress> out;
  const auto note = [&](const std::string& text) {
    if (auto ip = parse_ip(text.substr(0, text.find('/')))) out.insert(*ip);
  };
  for (const auto& pool : n.pools) {
    if (const auto subnet = parse_subnet(pool.subnet); subnet && !subnet->base.six && subnet->prefix < 31)
      out.insert({subnet->first(), subnet->last()});  // the network itself, and all of it
    note(pool.gateway);
    for (const auto& [name, address] : pool.auxiliary) note(address);
  }
  for (const auto& [id, m] : members(n.id)) note(m.address_cidr), note(m.address6_cidr);
  if (n.driver == "bridge" && n.borrowed)
    for (const auto& held : kernel_.bridge_addresses(n.bridge).value_or(std::vector<std::string>{}))
      note(held);
  return out;
}

Result<Networks::Place> Networks::choose_address(const Network& n, bool six, const std::string& wanted,
                                                 const std::string& last) {
  struct Choice {
    const IpamPool* pool;
    IpSubnet subnet, range;
  };
  std::vector<Choice> choices;
  for (const auto& pool : n.pools)
    if (const auto subnet = parse_subnet(pool.subnet); subnet && subnet->base.six == six)
      choices.push_back({&pool, *subnet, parse_subnet(pool.ip_range).value_or(*subnet)});
  auto used = taken(n);
  if (!wanted.empty()) {
    const auto ip = parse_ip(wanted);
    if (!ip || ip->six != six)
      return fail(Code::kInvalid, std::string("invalid IPv") + (six ? "6" : "4") + " address: " + wanted);
    const auto place = std::ranges::find_if(choices, [&](const Choice& c) { return c.subnet.contains(*ip); });
    if (place == choices.end())
      return fail(Code::kInvalid, "invalid config for network " + n.name +
                                      ": no configured subnet contains IP address " + wanted);
    if (n.driver != "overlay" && used.contains(*ip)) return fail(Code::kForbidden, "Address already in use");
    return Place{*ip, place->pool};
  }
  // Whoever asked for an address finds it free, also after having been down.
  if (fixed_addresses)
    for (const auto& fixed : fixed_addresses(n.name))
      if (const auto ip = parse_ip(fixed)) used.insert(*ip);
  if (const auto ip = parse_ip(last); ip && !used.contains(*ip))
    for (const auto& c : choices)
      if (c.range.contains(*ip)) return Place{*ip, c.pool};
  for (const auto& c : choices)
    if (const auto ip = free_ip(c.subnet, c.range, used, {}))  // the lowest, as in Docker
      return Place{*ip, c.pool};
  return fail(Code::kForbidden, std::string("no available IPv") + (six ? "6" : "4") +
                                    " addresses on this network's address pools: " + n.name + " (" + n.id +
                                    ")");
}

static Networks::Member member_of(const Container& c, const Endpoint& e, const Network& n) {
  Networks::Member m{c.id, c.name, e.endpoint_id, e.mac_address, "", "", {}, "", e.gateway_priority};
  if (!e.ip_address.empty()) m.address_cidr = e.ip_address + "/" + std::to_string(e.ip_prefix_len);
  if (!e.ip6_address.empty()) m.address6_cidr = e.ip6_address + "/" + std::to_string(e.ip6_prefix_len);
  // Unrelated containers share these networks, so they have no DNS names.
  if (n.name == "bridge" || n.ingress || is_egress_endpoint(c, n.name)) return m;
  m.names = e.dns_names;
  if (const auto stack = c.config.labels.find(kStackNamespaceLabel);
      c.managed_by_swarm && stack != c.config.labels.end())
    m.stack = stack->second;
  return m;
}

Task<Result<>> Networks::ensure_egress_bridge() {
  auto held = co_await egress_.lock(loop_);  // the row is there before the bridge
  if (find(kEgressBridge)) co_return Result<>{};
  Network n;
  n.name = kEgressBridge;
  n.options = {{"com.docker.network.bridge.enable_icc", "false"},
               {"com.docker.network.bridge.enable_ip_masquerade", "true"},
               {"com.docker.network.bridge.name", kEgressBridge}};
  auto made = co_await create(n);
  if (!made && made.error().code != Code::kConflict) co_return std::unexpected(made.error());
  co_return Result<>{};
}

// A plain container on a network of the cluster has its place from the managers; theirs is also the network
// itself.
Task<Result<>> Networks::attach_if_cluster(const Container& c, const std::string& network_name, Endpoint& e,
                                           std::string& address) {
  e.attachment.clear();
  const auto known = find(network_name);
  const bool is_own = known && (*known)->driver != "overlay" && (*known)->scope != "swarm";
  if (c.managed_by_swarm || !attach_cluster || is_own) co_return Result<>{};
  e.attachment = entropy_.swarm_id();
  auto place = co_await attach_cluster(c, network_name, e);
  if (!place) {
    e.attachment.clear();
    if (!known && place.error().code == Code::kNotFound) co_return std::unexpected(known.error());
    co_return std::unexpected(place.error());
  }
  if (!place->address.empty()) address = place->address.substr(0, place->address.find('/'));
  co_return Result<>{};
}

Task<Result<>> Networks::connect(const Container& c, const std::string& network_name, Endpoint& e, int index,
                                 DefaultRoutes routes) {
  std::string wanted = e.ipam.ipv4_address;
  CO_TRYV(co_await attach_if_cluster(c, network_name, e, wanted));
  auto done = co_await plug_in(c, network_name, e, index, routes, wanted);
  if (!done && !e.attachment.empty()) detach_cluster(std::exchange(e.attachment, ""));
  co_return done;
}

AttachPlan Networks::attach_plan(const Container& c, const Network& n, const Endpoint& e,
                                 DefaultRoutes routes) const {
  const BridgeOptions options = options_of(n);
  AttachPlan plan;
  plan.ns_path = namespace_path(c.id);
  plan.name = interface_name(n, e, e.index);
  plan.host_name = host_end(c, e.index);
  plan.mac = e.mac_address;
  plan.sysctls = options_of(e).sysctls;
  if (!e.ip_address.empty()) plan.addresses.push_back(e.ip_address + "/" + std::to_string(e.ip_prefix_len));
  if (!e.ip6_address.empty())
    plan.addresses.push_back(e.ip6_address + "/" + std::to_string(e.ip6_prefix_len));
  for (const auto& ip : e.ipam.link_local_ips)
    plan.addresses.push_back(ip + (ip.contains(':') ? "/64" : "/16"));
  if (const auto way = way_out(n, e, false); routes.four && !way.empty()) plan.gateways.push_back(way);
  if (const auto way = way_out(n, e, true); routes.six && !way.empty()) plan.gateways.push_back(way);
  const auto is_mesh = [&](const std::string& id) {
    return networks_.contains(id) && networks_.at(id).ingress;
  };
  if (!e.gateway.empty() && std::ranges::any_of(networks_of_.at(c.id), is_mesh)) {
    plan.answer_address = e.ip_address;  // its default route is the mesh's
    plan.answer_gateway = e.gateway;
  }
  if (n.driver == "overlay") {
    plan.bridge = "br0";
    plan.bridge_ns = sandbox_path(n.id);
    plan.mtu = read_overlay_options(n.options).value_or(OverlayOptions{}).mtu;
    const auto own = parse_ip(e.ip_address);
    for (const auto& pool : n.pools)
      if (const auto subnet = parse_subnet(pool.subnet);
          own && subnet && !subnet->base.six && !subnet->contains(*own))
        plan.on_link.push_back(pool.subnet);
  } else if (shares_parent(n.driver)) {
    const ParentOptions on = parent_options_of(n);
    plan.parent = {n.driver, n.bridge, on.mode, on.flag};
    plan.mtu = on.mtu;
  } else {
    plan.bridge = n.bridge;
    plan.mtu = options.mtu;
    plan.isolated = !options.icc;
    plan.publishes_ports = c.host.publish_all_ports || !c.host.port_bindings.empty();
  }
  return plan;
}

static bool has_ipv6_disabled(const Container& c, const Endpoint& e) {
  return disables_ipv6(c.host.sysctls) || std::ranges::any_of(options_of(e).sysctls, [](const auto& sysctl) {
           return sysctl.first == "net/ipv6/conf/IFNAME/disable_ipv6" && sysctl.second != "0";
         });
}

Result<> Networks::give_addresses(const Container& c, const Network& n, Endpoint& e,
                                  const std::string& wanted) {
  const bool has_gateway = shares_parent(n.driver) ? !leads_nowhere(n) && !parent_options_of(n).routed()
                                                   : n.driver == "bridge" && !n.internal;
  e.ip_address.clear();
  e.gateway.clear();
  e.ip_prefix_len = 0;
  e.ip6_address.clear();
  e.gateway6.clear();
  e.ip6_prefix_len = 0;
  Ip4 last_digits = 0;  // of its address, for the MAC
  if (pool_of(n, false) || !wanted.empty()) {
    TRY(const Place four, choose_address(n, false, wanted, e.last_address));
    last_digits = static_cast<Ip4>(four.address.value);
    e.ip_address = ip_text(four.address);
    e.ip_prefix_len = parse_subnet(four.pool->subnet)->prefix;
    if (has_gateway) e.gateway = four.pool->gateway;
  }
  const bool skips_ipv6 = !e.ip_address.empty() && has_ipv6_disabled(c, e);
  if (!skips_ipv6 && (pool_of(n, true) || !e.ipam.ipv6_address.empty())) {
    const std::string paired = n.driver == "overlay" ? paired_address(n.pools, e.ip_address) : "";
    if (!paired.empty() && !e.ipam.ipv6_address.empty())
      return fail(Code::kUnsupported,
                  "cannot set an IPv6 address on an overlay network, where it is derived from the IPv4 "
                  "address; remove --ip6");
    TRY(const Place six,
        choose_address(n, true, paired.empty() ? e.ipam.ipv6_address : paired, e.last_address6));
    if (e.ip_address.empty()) last_digits = static_cast<Ip4>(six.address.value);
    e.ip6_address = ip_text(six.address);
    e.ip6_prefix_len = parse_subnet(six.pool->subnet)->prefix;
    if (has_gateway) e.gateway6 = six.pool->gateway;
  }
  if (e.wanted_mac.empty() && !e.mac_address.empty()) e.wanted_mac = e.mac_address;
  e.mac_address = e.wanted_mac.empty() || n.driver == "overlay" ? mac_of(last_digits) : e.wanted_mac;
  if (n.driver != "ipvlan") return {};
  if (!e.wanted_mac.empty())
    return fail(Code::kInvalid, "ipvlan interfaces do not support custom mac address assignment");
  e.mac_address.clear();  // all have their parent's
  return {};
}

Task<Result<>> Networks::plug_in(const Container& c, const std::string& network_name, Endpoint& e, int index,
                                 DefaultRoutes routes, const std::string& wanted) {
  CO_TRY(const Network* found, find(network_name));
  const Network n = *found;
  if (n.config_only)
    co_return fail(Code::kForbidden, "cannot create endpoint on configuration-only network " + n.name);
  if (n.pools.empty()) co_return fail(Code::kForbidden, "container cannot be connected to network " + n.name);
  CO_TRYV(give_addresses(c, n, e, wanted));
  if (e.endpoint_id.empty()) e.endpoint_id = entropy_.hex_id();
  e.network_id = n.id;
  e.index = index;
  e.dns_names.clear();
  std::vector<std::string> names = {c.name};
  names.insert(names.end(), e.aliases.begin(), e.aliases.end());
  names.insert(names.end(), {c.id.substr(0, 12), c.hostname});
  if (n.name == "bridge") names.clear();  // the default bridge has no DNS
  for (const auto& name : names)
    if (!name.empty() && std::ranges::find(e.dns_names, name) == e.dns_names.end())
      e.dns_names.push_back(name);
  members_[n.id][c.id] = member_of(c, e, n);  // reserves the address before the first wait
  networks_of_[c.id].push_back(n.id);

  const std::string ns = namespace_path(c.id);
  Result<> done;
  if (n.ingress) {
    done = co_await kernel_.attach_mesh(ns, "t-" + host_end(c, index).substr(4), interface_name(n, e, index),
                                        e.ip_address);
  } else {
    if (shares_parent(n.driver)) (void)co_await ensure_kernel(n);  // its parent may have come later, or anew
    done = co_await kernel_.attach(attach_plan(c, n, e, routes));
  }
  if (!done) {
    members_[n.id].erase(c.id);
    std::erase(networks_of_[c.id], n.id);
    co_return std::unexpected(wrap("failed to set up container networking", done.error()));
  }
  events_.publish("network", "connect", n.id, {{"container", c.id}, {"name", n.name}, {"type", n.driver}});
  co_return Result<>{};
}

Task<Result<>> Networks::disconnect(const Container& c, const std::string& network_name, Endpoint& e,
                                    int index, bool namespace_gone) {
  const Network* found = network_of(network_name, e);
  const std::string id = found ? found->id : e.network_id;
  // Interfaces that share one of the host's do not wait until the kernel has cleared away their namespace:
  // the next life of the container would find its address taken.
  const bool unplugs = !namespace_gone || (found && shares_parent(found->driver) && e.index >= 0);
  const std::string interface =
      interface_name(found ? *found : Network{}, e, namespace_gone ? e.index : index);
  const bool was_in = members_[id].erase(c.id) != 0;
  std::erase(networks_of_[c.id], id);
  if (networks_of_[c.id].empty()) networks_of_.erase(c.id), own_dns_.erase(c.id);
  Result<> done;
  if (unplugs) done = co_await kernel_.detach(namespace_path(c.id), interface);
  if (!e.ip_address.empty()) e.last_address = e.ip_address;
  if (!e.ip6_address.empty()) e.last_address6 = e.ip6_address;
  e.ip_address.clear();
  e.gateway.clear();
  e.endpoint_id.clear();
  e.ip_prefix_len = 0;
  e.mac_address.clear();
  e.index = -1;
  e.ip6_address.clear();
  e.gateway6.clear();
  e.ip6_prefix_len = 0;
  if (!e.attachment.empty() && detach_cluster) detach_cluster(std::exchange(e.attachment, ""));
  if (const Network* still = network_of(network_name, e); still && was_in)
    events_.publish("network", "disconnect", id,
                    {{"container", c.id}, {"name", network_name}, {"type", still->driver}});
  co_return done;
}

void Networks::renamed(const Container& c, const std::string& old) {
  if (is_up(c.state.phase)) readopt_builtin(c);
  for (const auto& [name, e] : c.networks) {
    const auto members = members_.find(e.network_id);
    if (members == members_.end()) continue;
    if (const auto m = members->second.find(c.id); m != members->second.end()) {
      m->second.container_name = c.name;
      std::ranges::replace(m->second.names, old, c.name);
    }
  }
}

void Networks::readopt(const Container& c, const std::string& network_name, const Endpoint& e) {
  const Network* found = network_of(network_name, e);
  if (!found || (e.ip_address.empty() && e.ip6_address.empty())) return;
  members_[found->id][c.id] = member_of(c, e, *found);
  networks_of_[c.id].push_back(found->id);
}

Task<Result<bool>> Networks::restore(const Container& c, const std::string& network_name, Endpoint& e) {
  auto found = find(network_name);
  if (!found || e.index < 0) co_return false;
  const Network n = **found;
  if (shares_parent(n.driver)) {
    CO_TRY(const auto there, co_await kernel_.on_parents(namespace_path(c.id)));
    if (std::ranges::find(there, interface_name(n, e, e.index)) != there.end()) co_return false;
  } else if (n.driver != "bridge" || kernel_.interface_exists(host_end(c, e.index))) {
    co_return false;
  }
  members_[n.id].erase(c.id);  // which has its address
  std::erase(networks_of_[c.id], n.id);
  Endpoint again = e;
  again.ipam = {e.ip_address, e.ip6_address};
  CO_TRYV(co_await plug_in(c, network_name, again, e.index, {}, e.ip_address));
  again.ipam = e.ipam;
  e = std::move(again);
  co_return true;
}

Task<void> Networks::unplug_others(const std::set<std::string>& ids, const std::set<std::string>& known) {
  std::set<std::string> starts;  // of our containers: another engine's interfaces are called alike
  for (const auto& id : ids) starts.insert("veth" + id.substr(0, 7));
  const auto ends = kernel_.interfaces("veth");
  if (!ends) co_return;
  for (const auto& name : *ends)
    if (name.size() > 11 && starts.contains(name.substr(0, 11)) && !known.contains(name))
      (void)co_await kernel_.remove_interface(name);
}

// Only what is named as ours: a container may have made some of its own.
Task<void> Networks::unplug_unrecorded(const Container& c) {
  if (std::ranges::none_of(networks_, [](const auto& n) { return shares_parent(n.second.driver); }))
    co_return;
  const auto there = co_await kernel_.on_parents(namespace_path(c.id));
  if (!there) co_return;
  std::set<std::string> known;
  for (const auto& [name, e] : c.networks)
    if (const Network* n = network_of(name, e)) known.insert(interface_name(*n, e, e.index));
  const auto is_ours = [&](const std::string& name) {  // made half, or whole
    return name.starts_with("veth" + c.id.substr(0, 7)) ||
           (name.starts_with("eth") && parse_int(name.substr(3)).has_value());
  };
  for (const auto& name : *there)
    if (is_ours(name) && !known.contains(name)) (void)co_await kernel_.detach(namespace_path(c.id), name);
}

std::vector<std::string> Networks::gateway_order(const Container& c) const {
  std::vector<std::string> order;
  for (const auto& [name, e] : c.networks) order.push_back(name);
  std::ranges::stable_sort(order, {}, [&](const std::string& name) {
    auto n = find(name);
    if (is_egress_endpoint(c, name)) return std::pair{std::numeric_limits<int>::max(), 0};
    const int rank = !n ? 3 : (*n)->ingress ? 0 : name == c.host.network_mode ? 1 : 2;
    return std::pair{rank == 0 ? std::numeric_limits<int>::min() : -c.networks.at(name).gateway_priority,
                     rank};
  });
  return order;
}

Task<Result<>> Networks::settle_routes(const Container& c) {
  DefaultRoutes have;
  for (const auto& name : gateway_order(c)) {
    auto n = find(name);
    const Endpoint& e = c.networks.at(name);
    if (!n || e.index < 0) continue;
    if ((*n)->ingress) have.four = true;  // the mesh leads out
    std::vector<std::string> gateways;
    const std::string four = way_out(**n, e, false);
    const std::string six = way_out(**n, e, true);
    if (!have.four && !four.empty()) gateways.push_back(four);
    if (!have.six && !six.empty()) gateways.push_back(six);
    have.four |= !four.empty();
    have.six |= !six.empty();
    if (!gateways.empty())
      CO_TRYV(co_await kernel_.set_gateways(namespace_path(c.id), interface_name(**n, e, e.index),
                                            std::move(gateways)));
  }
  co_return Result<>{};
}

std::vector<std::string> Networks::host_gateways() const {
  std::vector<std::string> out = paths_.defaults.host_gateways;
  if (!out.empty()) return out;
  for (const auto& [id, n] : networks_)
    if (n.name == "bridge")
      for (const auto& pool : n.pools) out.push_back(pool.gateway);
  return out;
}

}  // namespace panal
