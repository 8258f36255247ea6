// A container's part in networks: at its start and end, and while it runs.
#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/containers/containers.h"
#include "network/address.h"
#include "network/endpoint_options.h"

namespace panal {

Result<> check_endpoint(Endpoint& e) {
  TRYV(read_endpoint_options(e.driver_opts));
  for (const auto& ip : e.ipam.link_local_ips) {
    const auto address = parse_ip(ip);
    if (!address || ip == "0.0.0.0" || ip == "::")
      return fail(Code::kInvalid, "invalid link-local IP address: " + ip.substr(0, 64));
  }
  if (e.mac_address.empty()) return {};
  const auto mac = normal_mac(e.mac_address);
  if (!mac) return fail(Code::kInvalid, "invalid MAC address " + e.mac_address.substr(0, 64));
  e.mac_address = *mac;
  e.wanted_mac = *mac;
  return {};
}

Result<> check_endpoint_on(const Network& n, const Endpoint& e) {
  if (n.name != "bridge" && !n.pools.empty()) return {};
  if (!e.ipam.ipv4_address.empty() || !e.ipam.ipv6_address.empty())
    return fail(Code::kInvalid, "user specified IP address is supported on user defined networks only");
  if (!e.aliases.empty() && !n.pools.empty())
    return fail(Code::kInvalid,
                "network-scoped alias is supported only for containers in user defined networks");
  return {};
}

Resolver resolver_of(const Container& c, const Networks& networks) {
  if (network_mode(c) == "host") return Resolver::kHostNetwork;
  return knows_names(c) ? Resolver::kNames : networks.resolver_without_names(c);
}

static std::vector<PortWish> wished_ports(const Container& c) {
  std::vector<PortWish> out;
  const auto parse = [](const std::string& text) {
    const size_t slash = text.find('/');
    PortWish w;
    w.port = static_cast<uint16_t>(parse_int(text.substr(0, slash)).value_or(0));
    w.protocol = slash == std::string::npos ? "tcp" : lower(text.substr(slash + 1));
    return w;
  };
  for (const auto& [port, bindings] : c.host.port_bindings) {
    if (!bindings) continue;
    for (const auto& b : *bindings) {
      PortWish w = parse(port);
      w.host_ip = b.host_ip;
      if (const auto range = parse_port_range(b.host_port)) std::tie(w.first, w.last) = *range;
      out.push_back(w);
    }
  }
  if (c.host.publish_all_ports)
    for (const auto& [port, nothing] : c.config.exposed_ports)
      if (!c.host.port_bindings.contains(port)) out.push_back(parse(port));
  return out;
}

// What containers asked for by number is kept for them while they are down.
void Containers::tell_fixed_places() {
  networks_.fixed_addresses = [this](const std::string& network) {
    std::set<std::string> out;
    for (const auto& [id, live] : containers_)
      if (const auto e = live->c.networks.find(network); e != live->c.networks.end())
        out.insert({e->second.ipam.ipv4_address, e->second.ipam.ipv6_address});
    return out;
  };
  networks_.fixed_ports = [this] {
    std::set<std::pair<std::string, uint16_t>> out;
    for (const auto& [id, live] : containers_)
      for (const auto& w : wished_ports(live->c))
        if (w.first != 0 && w.first == w.last) out.insert({w.protocol, w.first});
    return out;
  };
}

Task<Result<>> Containers::publish(LivePtr live, Container& c, std::vector<PortWish> wishes) {
  const auto target = networks_.port_target(c);
  if (wishes.empty() || !target.any()) co_return Result<>{};
  CO_TRY(c.ports, networks_.reserve(c, target, wishes));
  // Known before it is made: after a crash they are taken back.
  CO_TRYV(records_.change(live, [&c](Container& r) { take_network(r, c); }));
  co_return co_await networks_.kernel().publish(c.ports);
}

Task<Result<>> Containers::set_up_network(LivePtr live, Container& c) {
  networks_.connect_builtin(c);
  if (network_mode(c) == "host" || joins_network(c)) co_return Result<>{};
  const std::string ns = networks_.namespace_path(c.id);
  CO_TRY(auto owner, namespace_owner(c));
  CO_TRYV(co_await networks_.kernel().create_namespace(ns, std::move(owner)));
  int index = 0;
  Networks::DefaultRoutes wanted{true, true};
  bool leads_out = false;  // over an overlay, which has no gateway
  for (const auto& name : networks_.gateway_order(c)) {
    if (networks_.is_off(name)) continue;
    Endpoint& e = c.networks[name];
    CO_TRYV(co_await networks_.connect(c, name, e, index++, wanted));
    auto n = networks_.find(name);
    if (n && (!way_out(**n, e, false).empty() || (*n)->ingress)) wanted.four = false;
    if (n && !way_out(**n, e, true).empty()) wanted.six = false;
    leads_out |= n && (*n)->driver == "overlay" && !(*n)->internal;
  }
  if (leads_out && wanted.four && !c.networks.contains(kEgressBridge)) {
    CO_TRYV(co_await networks_.ensure_egress_bridge());
    Endpoint egress;
    CO_TRYV(co_await networks_.connect(c, kEgressBridge, egress, index++, wanted));
    c.networks[kEgressBridge] = std::move(egress);
  }
  CO_TRYV(co_await publish(live, c, wished_ports(c)));
  if (asks_engine(resolver_of(c, networks_))) CO_TRYV(co_await networks_.serve_names(c));
  co_return Result<>{};
}

Task<void> Containers::tear_down_network(Container& c) {
  networks_.disconnect_builtin(c);
  if (network_mode(c) == "host" || joins_network(c)) co_return;
  co_await networks_.unpublish(std::exchange(c.ports, {}));
  int index = 0;
  for (auto& [name, e] : c.networks) (void)co_await networks_.disconnect(c, name, e, index++, true);
  if (!c.managed_by_swarm && c.host.network_mode != kEgressBridge) c.networks.erase(kEgressBridge);
  if (auto gone = co_await networks_.kernel().remove_namespace(networks_.namespace_path(c.id)); !gone)
    log::warn("msg=\"failed to remove the network namespace\" container={} error=\"{}\"", c.id,
              gone.error().message);
}

// After a network came or went: default routes and published ports follow, with their numbers.
Task<Result<>> Containers::settle_network(LivePtr live, Container& c) {
  CO_TRYV(co_await networks_.settle_routes(c));
  if (asks_engine(resolver_of(c, networks_)))
    CO_TRYV(co_await networks_.serve_names(c));  // the host's resolver may have moved
  const auto target = networks_.port_target(c);
  const bool stays = std::ranges::all_of(
      c.ports, [&](const PublishedPort& p) { return p.to == target.four || p.to == target.six; });
  if (stays && !c.ports.empty()) co_return write_files(c);
  std::vector<PortWish> wish;
  for (const auto& p : c.ports) wish.push_back({p.host_ip, p.protocol, p.port, p.host_port, p.host_port});
  if (wish.empty()) wish = wished_ports(c);
  co_await networks_.unpublish(std::exchange(c.ports, {}));
  CO_TRYV(co_await publish(live, c, std::move(wish)));
  co_return write_files(c);
}

static Result<> check_not_removed(const LiveContainer& live) {
  const Container& c = live.c;
  if (live.removed) return fail(Code::kNotFound, "No such container: " + c.id);
  if (c.state.phase != Phase::kRemoving && c.state.phase != Phase::kDead) return {};
  return fail(Code::kConflict,
              "container " + c.id + " is marked for removal and its networks cannot be changed");
}

Task<Result<>> Containers::connect(LivePtr live, std::string network, Endpoint endpoint) {
  auto held = co_await live->mutex.lock(loop_);
  const Container& c = live->c;
  CO_TRYV(check_not_removed(*live));
  CO_TRYV(check_endpoint(endpoint));
  const auto n = networks_.find(network);
  if (!n && !networks_.in_cluster()) co_return std::unexpected(n.error());
  if (n) CO_TRYV(check_endpoint_on(**n, endpoint));
  const std::string name = n ? (*n)->name : network,
                    driver = n ? (*n)->driver : "";  // one of the cluster's may not be known here yet
  if (c.networks.contains(name) && is_up(c.state.phase))
    co_return fail(Code::kForbidden, "endpoint with name " + c.name + " already exists in network " + name);
  if (network_mode(c) == "host" || joins_network(c))
    co_return fail(Code::kInvalid,
                   "container sharing network namespace with another container or host cannot be connected "
                   "to any other network");
  if (on_none(c) && !c.managed_by_swarm)
    co_return fail(Code::kInvalid,
                   "container cannot be connected to multiple networks with one of the networks in private "
                   "(none) mode");
  if (driver == "host" || driver == "null")
    co_return fail(Code::kInvalid, "container cannot be connected to network " + name);
  if (n) endpoint.network_id = (*n)->id;
  if (!is_up(c.state.phase)) {
    // As in Docker, a repeated request replaces the settings only on a network of the swarm.
    if (c.networks.contains(name) && n && (*n)->scope != "swarm") co_return Result<>{};
    CO_TRYV(records_.change(live, [&](Container& r) { r.networks[name] = endpoint; }));
    changed(live);
    co_return co_await records_.settle(live);
  }
  int index = 0;  // the first free interface number
  while (std::ranges::any_of(c.networks, [&](const auto& n) { return n.second.index == index; })) ++index;
  Container draft = c;
  CO_TRYV(co_await networks_.connect(draft, name, endpoint, index, {}));
  draft.networks[name] = endpoint;
  const auto finish = [&]() -> Task<Result<>> {
    if (name != "bridge") CO_TRYV(co_await networks_.serve_names(draft));
    CO_TRYV(co_await networks_.reach_cluster(draft));
    CO_TRYV(co_await settle_network(live, draft));
    co_return records_.change(live, [&](Container& r) { take_network(r, draft); });
  };
  if (auto done = co_await finish(); !done) {
    draft.networks.erase(name);
    (void)co_await networks_.disconnect(draft, name, endpoint, index, false);
    (void)co_await settle_network(live, draft);
    records_.note(live, [&](Container& r) { take_network(r, draft); });
    co_return done;
  }
  refresh_linking(c);
  changed(live);
  co_return co_await records_.settle(live);
}

Task<Result<>> Containers::disconnect(LivePtr live, std::string network, bool force) {
  auto held = co_await live->mutex.lock(loop_);
  const Container& c = live->c;
  CO_TRYV(check_not_removed(*live));
  auto n = networks_.find(network);
  if (!n && !force && !c.networks.contains(network)) co_return std::unexpected(n.error());
  const std::string name = n ? (*n)->name : network;
  if (name == "none" && on_none(c) && !c.config.network_disabled && !c.managed_by_swarm) {
    const Container before = c;
    CO_TRYV(records_.change(live, [](Container& r) { r.left_none = true; }));
    networks_.disconnect_builtin(before);
    changed(live);
    co_return co_await records_.settle(live);
  }
  if (!c.networks.contains(name))
    co_return fail(Code::kForbidden, "container " + c.id + " is not connected to network " + name);
  Container draft = c;
  Endpoint gone = std::move(draft.networks.extract(name).mapped());
  if (!is_up(c.state.phase)) {
    CO_TRYV(records_.change(live, [&](Container& r) { r.networks.erase(name); }));
  } else {
    (void)co_await networks_.disconnect(draft, name, gone, gone.index, false);
    if (auto settled = co_await settle_network(live, draft); !settled)
      log::warn(
          "msg=\"failed to update the container's network configuration after a disconnect\" container={} "
          "error=\"{}\"",
          c.id, settled.error().message);
    records_.note(live, [&](Container& r) { take_network(r, draft); });
  }
  changed(live);
  co_return co_await records_.settle(live);
}

}  // namespace panal
