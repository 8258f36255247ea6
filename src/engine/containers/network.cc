// Connects a container to its networks and publishes its ports, at its start and while it runs, and undoes
// that after its exit.
#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/containers/containers.h"
#include "network/address.h"
#include "network/endpoint_options.h"

namespace panal {

Result<> check_endpoint(Endpoint& e) {
  TRYV(parse_endpoint_options(e.driver_opts));
  for (const auto& ip : e.ipam.link_local_ips) {
    const auto address = parse_ip(ip);
    if (!address || ip == "0.0.0.0" || ip == "::")
      return fail(Code::kInvalid, "invalid link-local IP address: " + ip.substr(0, 64));
  }
  if (e.mac_address.empty()) return {};
  const auto mac = normalize_mac(e.mac_address);
  if (!mac) return fail(Code::kInvalid, "invalid MAC address " + e.mac_address.substr(0, 64));
  e.mac_address = *mac;
  e.requested_mac = *mac;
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

ResolverMode resolver_of(const Container& c, const Networks& networks) {
  if (network_mode(c) == "host") return ResolverMode::kHostNetwork;
  return has_embedded_dns(c) ? ResolverMode::kEmbedded : networks.resolver().default_bridge_mode(c);
}

static std::vector<PortRequest> requested_ports(const Container& c) {
  std::vector<PortRequest> out;
  const auto parse = [](const std::string& text) {
    const size_t slash = text.find('/');
    PortRequest request;
    request.port = static_cast<uint16_t>(parse_int(text.substr(0, slash)).value_or(0));
    request.protocol = slash == std::string::npos ? "tcp" : lower(text.substr(slash + 1));
    return request;
  };
  for (const auto& [port, bindings] : c.host.port_bindings) {
    if (!bindings) continue;
    for (const auto& b : *bindings) {
      PortRequest request = parse(port);
      request.host_ip = b.host_ip;
      if (const auto range = parse_port_range(b.host_port)) std::tie(request.first, request.last) = *range;
      out.push_back(request);
    }
  }
  if (c.host.publish_all_ports)
    for (const auto& [port, nothing] : c.config.exposed_ports)
      if (!c.host.port_bindings.contains(port)) out.push_back(parse(port));
  return out;
}

std::set<std::string> Containers::static_addresses(const std::string& network) const {
  std::set<std::string> out;
  for (const auto& [id, live] : containers_)
    if (const auto e = live->record.networks.find(network); e != live->record.networks.end())
      out.insert({e->second.ipam.ipv4_address, e->second.ipam.ipv6_address});
  return out;
}

std::set<std::pair<std::string, uint16_t>> Containers::static_ports() const {
  std::set<std::pair<std::string, uint16_t>> out;
  for (const auto& [id, live] : containers_)
    for (const auto& request : requested_ports(live->record))
      if (request.first != 0 && request.first == request.last) out.insert({request.protocol, request.first});
  return out;
}

Task<Result<>> Containers::publish_ports(LivePtr live, Container& c, std::vector<PortRequest> requests) {
  const auto target = networks_.ports().target_of(c);
  if (requests.empty() || !target.has_address()) co_return Result<>{};
  CO_TRY(c.ports, networks_.ports().reserve(c, target, requests));
  // The ports are stored before they are published, so that they can be unpublished after a crash.
  CO_TRYV(records_.update(live, [&c](Container& record) { copy_network_state(record, c); }));
  co_return co_await networks_.kernel().publish(c.ports);
}

Task<Result<>> Containers::set_up_network(LivePtr live, Container& c) {
  networks_.endpoints().connect_builtin(c);
  if (network_mode(c) == "host" || joins_network(c)) co_return Result<>{};
  const std::string ns = networks_.namespace_path(c.id);
  CO_TRY(auto owner, namespace_owner(c));
  CO_TRYV(co_await networks_.kernel().create_namespace(ns, std::move(owner)));
  int index = 0;
  DefaultRoutes missing_routes{true, true};
  bool needs_egress = false;  // an overlay network has no gateway
  for (const auto& name : networks_.registry().gateway_order(c)) {
    if (networks_.is_disabled(name)) continue;
    Endpoint& e = c.networks[name];
    CO_TRYV(co_await networks_.endpoints().connect(c, name, e, index++, missing_routes));
    auto n = networks_.find(name);
    if (n && (!default_gateway_of(**n, e, false).empty() || (*n)->ingress)) missing_routes.ipv4 = false;
    if (n && !default_gateway_of(**n, e, true).empty()) missing_routes.ipv6 = false;
    needs_egress |= n && (*n)->driver == "overlay" && !(*n)->internal;
  }
  if (needs_egress && missing_routes.ipv4 && !c.networks.contains(kEgressBridge)) {
    CO_TRYV(co_await networks_.ensure_egress_bridge());
    Endpoint egress;
    CO_TRYV(co_await networks_.endpoints().connect(c, kEgressBridge, egress, index++, missing_routes));
    c.networks[kEgressBridge] = std::move(egress);
  }
  CO_TRYV(co_await publish_ports(live, c, requested_ports(c)));
  if (uses_embedded_resolver(resolver_of(c, networks_))) CO_TRYV(co_await networks_.resolver().start(c));
  co_return Result<>{};
}

Task<void> Containers::tear_down_network(Container& c) {
  networks_.endpoints().disconnect_builtin(c);
  if (network_mode(c) == "host" || joins_network(c)) co_return;
  co_await networks_.ports().unpublish(std::exchange(c.ports, {}));
  int index = 0;
  for (auto& [name, e] : c.networks)
    (void)co_await networks_.endpoints().disconnect(c, name, e, index++, true);
  if (!c.managed_by_swarm && c.host.network_mode != kEgressBridge) c.networks.erase(kEgressBridge);
  if (auto removed = co_await networks_.kernel().remove_namespace(networks_.namespace_path(c.id)); !removed)
    log::warn("msg=\"failed to remove the network namespace\" container={} error=\"{}\"", c.id,
              removed.error().message);
}

// Updates the default routes and the published ports after a connect or disconnect. The host port numbers
// stay the same.
Task<Result<>> Containers::reconcile_network(LivePtr live, Container& c) {
  CO_TRYV(co_await networks_.endpoints().update_default_routes(c));
  if (uses_embedded_resolver(resolver_of(c, networks_)))
    CO_TRYV(co_await networks_.resolver().start(c));  // the host's resolver may have changed
  const auto target = networks_.ports().target_of(c);
  const bool ports_unchanged = std::ranges::all_of(c.ports, [&](const PublishedPort& p) {
    return p.container_ip == target.ipv4 || p.container_ip == target.ipv6;
  });
  if (ports_unchanged && !c.ports.empty()) co_return write_etc_files(c);
  std::vector<PortRequest> requests;
  for (const auto& p : c.ports) requests.push_back({p.host_ip, p.protocol, p.port, p.host_port, p.host_port});
  if (requests.empty()) requests = requested_ports(c);
  co_await networks_.ports().unpublish(std::exchange(c.ports, {}));
  CO_TRYV(co_await publish_ports(live, c, std::move(requests)));
  co_return write_etc_files(c);
}

static Result<> check_not_removed(const LiveContainer& live) {
  const Container& c = live.record;
  if (live.removed) return fail(Code::kNotFound, "No such container: " + c.id);
  if (c.state.phase != Phase::kRemoving && c.state.phase != Phase::kDead) return {};
  return fail(Code::kConflict,
              "container " + c.id + " is marked for removal and its networks cannot be changed");
}

Task<Result<>> Containers::connect(LivePtr live, std::string network, Endpoint endpoint) {
  auto lock = co_await live->mutex.lock(loop_);
  const Container& c = live->record;
  CO_TRYV(check_not_removed(*live));
  CO_TRYV(check_endpoint(endpoint));
  const auto n = networks_.find(network);
  if (!n && !networks_.is_in_swarm()) co_return std::unexpected(n.error());
  if (n) CO_TRYV(check_endpoint_on(**n, endpoint));
  const std::string name = n ? (*n)->name : network,
                    driver = n ? (*n)->driver : "";  // a swarm network may not exist on this node yet
  if (c.networks.contains(name) && is_up(c.state.phase))
    co_return fail(Code::kForbidden, "endpoint with name " + c.name + " already exists in network " + name);
  if (network_mode(c) == "host" || joins_network(c))
    co_return fail(Code::kInvalid,
                   "container sharing network namespace with another container or host cannot be connected "
                   "to any other network");
  if (is_on_none_network(c) && !c.managed_by_swarm)
    co_return fail(Code::kInvalid,
                   "container cannot be connected to multiple networks with one of the networks in private "
                   "(none) mode");
  if (driver == "host" || driver == "null")
    co_return fail(Code::kInvalid, "container cannot be connected to network " + name);
  if (n) endpoint.network_id = (*n)->id;
  if (!is_up(c.state.phase)) {
    // As in Docker, a repeated request replaces the settings only on a network of the swarm.
    if (c.networks.contains(name) && n && (*n)->scope != "swarm") co_return Result<>{};
    CO_TRYV(records_.update(live, [&](Container& record) { record.networks[name] = endpoint; }));
    notify_changed(live);
    co_return co_await records_.sync(live);
  }
  int index = 0;  // the first free interface number
  while (std::ranges::any_of(c.networks, [&](const auto& n) { return n.second.index == index; })) ++index;
  Container draft = c;
  CO_TRYV(co_await networks_.endpoints().connect(draft, name, endpoint, index, {}));
  draft.networks[name] = endpoint;
  const auto finish = [&]() -> Task<Result<>> {
    if (name != "bridge") CO_TRYV(co_await networks_.resolver().start(draft));
    CO_TRYV(co_await networks_.wait_for_swarm_connectivity(draft));
    CO_TRYV(co_await reconcile_network(live, draft));
    co_return records_.update(live, [&](Container& record) { copy_network_state(record, draft); });
  };
  if (auto result = co_await finish(); !result) {
    draft.networks.erase(name);
    (void)co_await networks_.endpoints().disconnect(draft, name, endpoint, index, false);
    (void)co_await reconcile_network(live, draft);
    records_.update_best_effort(live, [&](Container& record) { copy_network_state(record, draft); });
    co_return result;
  }
  update_linking_containers(c);
  notify_changed(live);
  co_return co_await records_.sync(live);
}

Task<Result<>> Containers::disconnect(LivePtr live, std::string network, bool force) {
  auto lock = co_await live->mutex.lock(loop_);
  const Container& c = live->record;
  CO_TRYV(check_not_removed(*live));
  auto n = networks_.find(network);
  if (!n && !force && !c.networks.contains(network)) co_return std::unexpected(n.error());
  const std::string name = n ? (*n)->name : network;
  if (name == "none" && is_on_none_network(c) && !c.config.network_disabled && !c.managed_by_swarm) {
    const Container before = c;
    CO_TRYV(records_.update(live, [](Container& record) { record.left_none_network = true; }));
    networks_.endpoints().disconnect_builtin(before);
    notify_changed(live);
    co_return co_await records_.sync(live);
  }
  if (!c.networks.contains(name))
    co_return fail(Code::kForbidden, "container " + c.id + " is not connected to network " + name);
  Container draft = c;
  Endpoint removed_endpoint = std::move(draft.networks.extract(name).mapped());
  if (!is_up(c.state.phase)) {
    CO_TRYV(records_.update(live, [&](Container& record) { record.networks.erase(name); }));
  } else {
    (void)co_await networks_.endpoints().disconnect(draft, name, removed_endpoint, removed_endpoint.index,
                                                    false);
    if (auto settled = co_await reconcile_network(live, draft); !settled)
      log::warn(
          "msg=\"failed to update the container's network configuration after a disconnect\" container={} "
          "error=\"{}\"",
          c.id, settled.error().message);
    records_.update_best_effort(live, [&](Container& record) { copy_network_state(record, draft); });
  }
  notify_changed(live);
  co_return co_await records_.sync(live);
}

}  // namespace panal
