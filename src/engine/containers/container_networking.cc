#include "engine/containers/container_networking.h"

#include <algorithm>

#include "base/backoff.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/containers/container_namespaces.h"
#include "engine/containers/validation.h"
#include "network/ipv4.h"

namespace panal {

static bool has_own_network_namespace(const Container& c) {
  return network_mode(c) != "host" && !joins_network(c);
}

// Parses a port that check_container_port() has accepted.
static PortRequest port_request(const std::string& port) {
  const size_t slash = port.find('/');
  PortRequest request;
  request.port = static_cast<uint16_t>(parse_int(port.substr(0, slash)).value_or(0));
  request.protocol = slash == std::string::npos ? "tcp" : lower(port.substr(slash + 1));
  return request;
}

// Returns a request for each port binding and, with --publish-all, for each exposed port that has no binding.
static std::vector<PortRequest> requested_ports(const Container& c) {
  std::vector<PortRequest> requests;
  for (const auto& [port, bindings] : c.host.port_bindings) {
    if (!bindings) continue;
    for (const auto& binding : *bindings) {
      PortRequest request = port_request(port);
      request.host_ip = binding.host_ip;
      if (const auto range = parse_port_range(binding.host_port))
        std::tie(request.first, request.last) = *range;
      requests.push_back(request);
    }
  }
  // As in Docker, a container may expose any text, such as "70000/tcp", which names no port to publish.
  if (c.host.publish_all_ports)
    for (const auto& [port, unused] : c.config.exposed_ports)
      if (!c.host.port_bindings.contains(port) && check_container_port(port))
        requests.push_back(port_request(port));
  return requests;
}

std::set<std::string> ContainerNetworking::static_addresses(const std::string& network_name) const {
  std::set<std::string> addresses;
  for (const auto& [id, live] : deps_.records.all())
    if (const auto it = live->record.networks.find(network_name); it != live->record.networks.end())
      addresses.insert({it->second.ipam.ipv4_address, it->second.ipam.ipv6_address});
  return addresses;
}

std::set<std::pair<std::string, uint16_t>> ContainerNetworking::static_ports() const {
  std::set<std::pair<std::string, uint16_t>> ports;
  for (const auto& [id, live] : deps_.records.all())
    for (const auto& request : requested_ports(live->record))
      // Only a single host port is static. With 0 or a range, the allocator chooses the port.
      if (request.first != 0 && request.first == request.last)
        ports.insert({request.protocol, request.first});
  return ports;
}

Task<Result<>> ContainerNetworking::set_up(LivePtr live, Container& draft) {
  Networks& networks = deps_.networks;
  networks.endpoints().connect_builtin(draft);
  if (has_own_network_namespace(draft)) {
    std::optional<NamespaceOwner> owner;
    if (host_.uses_user_namespace(draft)) {
      CO_TRY(std::string joined, joined_user_namespace(deps_.records, draft));
      owner = NamespaceOwner{host_.settings.ids, std::move(joined)};
    }
    CO_TRYV(co_await networks.kernel().create_namespace(networks.namespace_path(draft.id), std::move(owner)));
    CO_TRYV(co_await create_interfaces(draft));
    draft.ports.clear();
    CO_TRYV(co_await update_ports(live, draft, Records::Write::kRequired));
    if (networks.resolver().is_needed_by(draft)) CO_TRYV(co_await networks.resolver().start(draft));
  }
  co_return deps_.etc_files.write(draft);
}

Result<std::string> ContainerNetworking::network_namespace(const Container& c) const {
  if (has_own_network_namespace(c)) return deps_.networks.namespace_path(c.id);
  return namespace_for(deps_.records, c, c.host.network_mode, "net");
}

// Connects the draft to each of its networks, and to the egress bridge if its overlay networks need a route
// out. The first network that has a gateway provides the default route of each IP version.
Task<Result<>> ContainerNetworking::create_interfaces(Container& draft) {
  Networks& networks = deps_.networks;
  for (auto& [name, endpoint] : draft.networks) endpoint.index = -1;  // The namespace is new.
  DefaultRoutes missing_routes{.ipv4 = true, .ipv6 = true};
  bool needs_egress = false;  // an overlay network has no gateway
  bool is_on_mesh = false;    // the mesh is the default route of last resort
  for (const auto& name : networks.registry().gateway_order(draft)) {
    if (networks.registry().is_disabled(name)) continue;
    Endpoint& endpoint = draft.networks[name];
    CO_TRYV(co_await networks.endpoints().connect(draft, name, endpoint, missing_routes));
    const Network* network = networks.find(name).value_or(nullptr);
    if (!network) continue;
    is_on_mesh |= network->ingress;
    if (!default_gateway_of(*network, endpoint, /*ipv6=*/false).empty()) missing_routes.ipv4 = false;
    if (!default_gateway_of(*network, endpoint, /*ipv6=*/true).empty()) missing_routes.ipv6 = false;
    needs_egress |= network->driver == "overlay" && !network->internal;
  }
  // The egress bridge (docker_gwbridge) provides the default route that no other network has provided.
  if (needs_egress && !is_on_mesh && missing_routes.ipv4 && !draft.networks.contains(kEgressBridge)) {
    CO_TRYV(co_await networks.ensure_egress_bridge());
    Endpoint egress;
    CO_TRYV(co_await networks.endpoints().connect(draft, kEgressBridge, egress, missing_routes));
    draft.networks[kEgressBridge] = std::move(egress);
  }
  co_return Result<>{};
}

// Removes the ports that no longer lead to the container. It then reserves the missing ones, stores them in
// the record and installs their rules. It publishes nothing if the container has no address on a non-internal
// bridge network.
Task<Result<>> ContainerNetworking::update_ports(LivePtr live, Container& draft, Records::Write write) {
  PortAllocator& allocator = deps_.networks.ports();
  const auto target = allocator.target_of(draft);
  PortPlan plan = plan_ports(draft.ports, target, requested_ports(draft));
  draft.ports = std::move(plan.kept);
  co_await allocator.unpublish(std::move(plan.stale));
  CO_TRY(auto added, allocator.reserve(draft, target, plan.requests));
  added.insert(added.begin(), plan.routed.begin(), plan.routed.end());
  if (added.empty()) co_return Result<>{};
  draft.ports.insert(draft.ports.end(), added.begin(), added.end());
  // A start or a connect fails if the ports cannot be stored. Other callers cannot undo their change.
  if (write == Records::Write::kRequired) {
    CO_TRYV(deps_.records.update(live, [&draft](Container& record) { copy_network_state(record, draft); }));
  } else {
    store_best_effort(live, draft);
  }
  co_return co_await deps_.networks.kernel().publish(std::move(added));
}

Task<void> ContainerNetworking::tear_down(Container& draft) {
  Networks& networks = deps_.networks;
  networks.endpoints().disconnect_builtin(draft);
  if (!has_own_network_namespace(draft)) co_return;
  co_await networks.ports().unpublish(std::exchange(draft.ports, {}));
  if (auto disconnected = co_await networks.endpoints().disconnect_all(draft); !disconnected)
    log::warn("failed to remove the container's interfaces",
              {{"container", draft.id}, {"error", disconnected.error().message}});
  // The start added the egress bridge for a default route, and the next start adds it again if needed. The
  // entry stays if it was requested at the creation: by the agent for a task, or with --network.
  if (!draft.managed_by_swarm && draft.host.network_mode != kEgressBridge)
    draft.networks.erase(kEgressBridge);
  if (auto removed = co_await networks.kernel().remove_namespace(networks.namespace_path(draft.id)); !removed)
    log::warn("failed to remove the network namespace",
              {{"container", draft.id}, {"error", removed.error().message}});
}

// Updates the default routes, the published ports and the files in /etc after a connect or disconnect. The
// host port numbers stay the same. A caller that cannot undo its change must not require the write, or a full
// disk would leave the container without its ports.
Task<Result<>> ContainerNetworking::reconcile(LivePtr live, Container& draft, Records::Write write) {
  Networks& networks = deps_.networks;
  CO_TRYV(co_await networks.endpoints().update_default_routes(draft));
  // The host's resolver may have changed since the start.
  if (networks.resolver().is_needed_by(draft)) CO_TRYV(co_await networks.resolver().start(draft));

  CO_TRYV(co_await update_ports(live, draft, write));
  co_return deps_.etc_files.write(draft);
}

void ContainerNetworking::store_best_effort(const LivePtr& live, const Container& draft) {
  deps_.records.update_best_effort(live, [&draft](Container& record) { copy_network_state(record, draft); });
}

// Ends a connect or disconnect: notifies the container's waiters, and syncs the record if it must be durable.
Task<Result<>> ContainerNetworking::finish_change(LivePtr live) {
  deps_.events.notify_changed(*live);
  co_return co_await deps_.records.sync(live);
}

static Result<> check_networks_can_change(const LiveContainer& live) {
  const std::string& id = live.record.id;
  if (live.removed) return fail(Code::kNotFound, "No such container: " + id);
  if (!lifecycle::is_marked_for_removal(live.state())) return {};
  return fail(Code::kConflict,
              "container " + id + " is marked for removal and its networks cannot be changed");
}

// `network` is null for a swarm network that does not exist on this node yet.
static Result<> check_can_connect(const Container& c, const std::string& name, const Network* network) {
  if (c.networks.contains(name) && is_up(c.state.phase))
    return fail(Code::kForbidden, "endpoint with name " + c.name + " already exists in network " + name);
  if (!has_own_network_namespace(c))
    return fail(Code::kInvalid,
                "container sharing network namespace with another container or host cannot be connected "
                "to any other network");
  if (is_on_none_network(c) && !c.managed_by_swarm)
    return fail(Code::kInvalid,
                "container cannot be connected to multiple networks with one of the networks in private "
                "(none) mode");
  if (network && (network->driver == "host" || network->driver == "null"))
    return fail(Code::kInvalid, "container cannot be connected to network " + name);
  return {};
}

Task<Result<>> ContainerNetworking::connect(LivePtr live, std::string network, Endpoint endpoint) {
  const auto lock = co_await live->mutex.lock(host_.loop);
  const Container& c = live->record;
  CO_TRYV(check_networks_can_change(*live));
  CO_TRYV(normalize_endpoint(endpoint));
  const auto found = deps_.networks.find(network);
  // In a swarm, an unknown name may be a network that this node receives only when a container attaches.
  if (!found && !deps_.networks.is_in_swarm()) co_return fail(found.error());
  if (found) CO_TRYV(check_endpoint_on(**found, endpoint));
  const std::string name = found ? (*found)->name : network;
  CO_TRYV(check_can_connect(c, name, found.value_or(nullptr)));
  if (found) endpoint.network_id = (*found)->id;

  if (is_up(c.state.phase)) {
    CO_TRYV(co_await connect_running(live, name, std::move(endpoint)));
  } else {
    // As in Docker, a repeated request replaces the settings only on a network of the swarm.
    if (c.networks.contains(name) && found && (*found)->scope != "swarm") co_return Result<>{};
    CO_TRYV(deps_.records.update(live, [&](Container& record) { record.networks[name] = endpoint; }));
  }
  co_return co_await finish_change(live);
}

// Adds an interface to a running container and stores the endpoint. The kernel is changed first, and is
// changed back if a later step or the write fails.
Task<Result<>> ContainerNetworking::connect_running(LivePtr live, std::string name, Endpoint endpoint) {
  Networks& networks = deps_.networks;
  Container draft = live->record;
  // The endpoint gets no default route here, because reconcile() sets the routes.
  CO_TRYV(co_await networks.endpoints().connect(draft, name, endpoint, {}));
  draft.networks[name] = endpoint;

  const auto complete = [&]() -> Task<Result<>> {
    // Every network except the default bridge has DNS names, which need the embedded resolver.
    if (name != "bridge") CO_TRYV(co_await networks.resolver().start(draft));
    CO_TRYV(co_await networks.endpoints().wait_for_swarm_connectivity(draft));
    CO_TRYV(co_await reconcile(live, draft, Records::Write::kRequired));
    co_return deps_.records.update(live, [&](Container& record) { copy_network_state(record, draft); });
  };
  const auto result = co_await complete();
  if (result) {
    deps_.etc_files.update_linking_containers(live->record);
  } else {
    // The client gets the original error, which a failure of the rollback would only hide.
    draft.networks.erase(name);
    (void)co_await networks.endpoints().disconnect(draft, name, endpoint);
    (void)co_await reconcile(live, draft, Records::Write::kImmediate);
    store_best_effort(live, draft);
  }
  co_return result;
}

Task<Result<>> ContainerNetworking::disconnect(LivePtr live, std::string network, bool force) {
  const auto lock = co_await live->mutex.lock(host_.loop);
  const Container& c = live->record;
  CO_TRYV(check_networks_can_change(*live));
  const auto found = deps_.networks.find(network);
  // A container can leave a network that no longer exists, as long as its record lists that network.
  if (!found && !force && !c.networks.contains(network)) co_return fail(found.error());
  const std::string name = found ? (*found)->name : network;

  // The network "none" has no entry in `networks`, so a flag records that the container has left it.
  if (name == "none" && is_on_none_network(c) && !c.config.network_disabled && !c.managed_by_swarm) {
    const Container before = c;
    CO_TRYV(deps_.records.update(live, [](Container& record) { record.left_none_network = true; }));
    deps_.networks.endpoints().disconnect_builtin(before);
  } else if (!c.networks.contains(name)) {
    co_return fail(Code::kForbidden, "container " + c.id + " is not connected to network " + name);
  } else if (is_up(c.state.phase)) {
    co_await disconnect_running(live, name);
  } else {
    CO_TRYV(deps_.records.update(live, [&](Container& record) { record.networks.erase(name); }));
  }
  co_return co_await finish_change(live);
}

// Removes an interface from a running container. It cannot be undone, so a failed step does not stop it.
Task<void> ContainerNetworking::disconnect_running(LivePtr live, std::string name) {
  Container draft = live->record;
  Endpoint endpoint = std::move(draft.networks.extract(name).mapped());
  // The address is released even if the interface cannot be removed, which then ends with the namespace.
  (void)co_await deps_.networks.endpoints().disconnect(draft, name, endpoint);
  if (auto reconciled = co_await reconcile(live, draft, Records::Write::kImmediate); !reconciled)
    log::warn("failed to update the container's network configuration after a disconnect",
              {{"container", draft.id}, {"error", reconciled.error().message}});
  store_best_effort(live, draft);
}

// The daemon may have crashed after it gave a stopped container's host port to another container, but before
// it recorded the release. The repeated cleanup must not take the port from its new owner.
static void forget_reassigned_ports(Records& records) {
  const auto key = [](const PublishedPort& port) {
    return std::tuple(port.protocol, port.host_port, port.host_ip);
  };
  std::set<std::tuple<std::string, uint16_t, std::string>> in_use;
  for (const auto& [id, live] : records.all())
    if (is_up(live->record.state.phase))
      for (const PublishedPort& port : live->record.ports) in_use.insert(key(port));

  const auto is_reassigned = [&](const PublishedPort& port) {
    return !port.routed && in_use.contains(key(port));
  };
  for (const auto& [id, live] : records.all())
    if (!is_up(live->record.state.phase) && std::ranges::any_of(live->record.ports, is_reassigned))
      records.update_best_effort(live,
                                 [&](Container& record) { std::erase_if(record.ports, is_reassigned); });
}

Task<void> ContainerNetworking::reserve_recorded() {
  Networks& networks = deps_.networks;
  forget_reassigned_ports(deps_.records);
  std::set<std::string> ids, host_interfaces;
  for (const auto& [id, live] : deps_.records.all()) {
    const Container& c = live->record;
    ids.insert(id);
    if (!is_up(c.state.phase)) continue;
    for (const auto& [name, endpoint] : c.networks) {
      networks.endpoints().adopt(c, name, endpoint);
      if (endpoint.index >= 0) host_interfaces.insert(host_interface_name(c, endpoint.index));
    }
    networks.ports().adopt(c.ports);
    networks.endpoints().adopt_builtin(c);
  }
  co_await networks.endpoints().remove_stale_veths(ids, host_interfaces);
}

// Recreates the missing interfaces and the port rules of a running container. It goes on after an error, and
// returns the last one. `needs_update` stays set while the rest of the configuration lags behind an
// interface.
Task<Result<>> ContainerNetworking::restore(LivePtr live, bool& needs_update) {
  Container draft = live->record;
  Result<> outcome;
  for (auto& [name, endpoint] : draft.networks) {
    const auto recreated = co_await deps_.networks.endpoints().restore(draft, name, endpoint);
    if (!recreated) outcome = fail(wrap("reconnect to network " + name, recreated.error()));
    needs_update |= recreated.value_or(false);
  }
  if (needs_update) {
    const auto reconciled = co_await reconcile(live, draft, Records::Write::kImmediate);
    if (!reconciled) outcome = fail(wrap("update the network configuration", reconciled.error()));
    needs_update = !reconciled;
    store_best_effort(live, draft);
  }
  if (!live->record.ports.empty())  // the rules may have been flushed
    if (auto published = co_await deps_.networks.kernel().publish(live->record.ports); !published)
      outcome = fail(wrap("publish the ports", published.error()));
  co_return outcome;
}

Task<void> ContainerNetworking::retry_restore(LivePtr live, bool needs_update) {
  const Container& c = live->record;
  const auto pid = c.state.pid;
  for (Backoff backoff(1s, 60s);;) {
    co_await sleep_unless_cancelled(host_.loop, backoff.next_delay(), stop_);
    if (stop_.is_cancelled()) co_return;
    const auto lock = co_await live->mutex.lock(host_.loop);
    if (live->removed || !is_up(c.state.phase) || c.state.pid != pid) co_return;
    if (!co_await restore(live, needs_update)) continue;
    log::info("restored the container's networks", {{"container", c.id}});
    co_return;
  }
}

Task<void> ContainerNetworking::adopt(LivePtr live) {
  Networks& networks = deps_.networks;
  const Container& c = live->record;
  co_await networks.endpoints().remove_stale_subinterfaces(c);
  bool needs_update = false;
  if (const auto restored = co_await restore(live, needs_update); !restored) {
    log::warn("failed to restore the container's networks; retrying",
              {{"container", c.id}, {"error", restored.error().message}});
    retries_.spawn(retry_restore(live, needs_update));
  }
  // The container keeps using the name server in its resolv.conf, even if the host's resolver has changed.
  // This fails harmlessly for a container that has no network namespace of its own.
  if (networks.resolver().is_needed_by(c) || deps_.etc_files.lists_embedded_resolver(c))
    (void)co_await networks.resolver().start(c);
}

Task<void> ContainerNetworking::follow_host_resolver(LivePtr live) {
  const auto lock = co_await live->mutex.lock(host_.loop);
  const Container& c = live->record;
  if (!is_up(c.state.phase) || c.config.network_disabled || joins_network(c)) co_return;
  const bool needs_server = deps_.networks.resolver().is_needed_by(c);
  // The embedded server follows the host by itself, and programs may have cached its address.
  if (!needs_server && deps_.etc_files.lists_embedded_resolver(c)) co_return;

  Result<> result;
  if (needs_server) result = co_await deps_.networks.resolver().start(c);
  if (result) result = deps_.etc_files.update_resolv_conf(c);
  if (!result)
    log::warn("failed to update the container's resolv.conf",
              {{"container", c.id}, {"error", result.error().message}});
}

}  // namespace panal
