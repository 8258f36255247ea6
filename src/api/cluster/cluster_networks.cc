#include "api/cluster/cluster_networks.h"

#include "api/cluster/common.h"
#include "base/text.h"
#include "network/overlay_options.h"
#include "network/paired_ipv6.h"
#include "node/swarm_node.h"
#include "store/rules.h"
#include "swarm/allocator/allocator.h"
#include "swarm/allocator/encryption_keys.h"
#include "swarm/allocator/ipv6_pool.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

static ManagerPtr local_manager(ApiDeps& deps) { return deps.swarm ? deps.swarm->manager() : nullptr; }

std::vector<Network> cluster_networks(ApiDeps& deps) {
  std::vector<Network> out;
  if (const ManagerPtr manager = local_manager(deps))
    for (const auto& [id, network] : manager->store().networks) {
      Network view = network.network;
      view.pools = all_pools(network);
      view.id = id;
      view.scope = "swarm";
      if (spans_nodes(network))
        view.options["com.docker.network.driver.overlay.vxlanid_list"] =
            std::to_string(wire_vni(network.vni));
      out.push_back(std::move(view));
    }
  return out;
}

Result<> check_ingress_available(const Store& store, const ServiceSpec& spec) {
  if (!uses_ingress(spec) || find_ingress(store)) return {};
  return fail(Code::kInvalid,
              "rpc error: code = FailedPrecondition desc = service needs ingress network, but no ingress "
              "network is present");
}

std::vector<std::string> port_warnings(ApiDeps& deps, const ServiceSpec& spec) {
  std::set<MeshPorts::Key> ports;
  for (const auto& port : spec.ports)
    if (port.mode == "ingress" && port.published != 0) ports.emplace(port.protocol, port.published);
  return deps.networks.mesh_ports().warnings_for(ports);
}

static Result<> check_ingress(const Store& store, const Network& network) {
  if (!network.ingress) return {};
  if (const ClusterNetwork* other = find_ingress(store))
    return fail(Code::kConflict, "rpc error: code = AlreadyExists desc = ingress network (" + other->meta.id +
                                     ") is already present");
  if (network.attachable || network.internal)
    return fail(
        Code::kInvalid,
        "an ingress network cannot be attachable or internal: it only carries traffic to published ports");
  if (network.pools.size() > 1)
    return fail(Code::kUnsupported, "an ingress network with more than one subnet is not supported yet");
  if (network.options.contains("com.docker.network.driver.mtu"))
    return fail(Code::kUnsupported,
                "network option com.docker.network.driver.mtu is not supported yet for an ingress network");
  return {};
}

static Result<> configure_encryption(ApiDeps& deps, const Store& store, ClusterNetwork& network) {
  TRY(const OverlayOptions options, parse_overlay_options(network.network.options));
  if (!options.encrypted) return {};
  if (network.network.ingress)
    return fail(Code::kUnsupported, "an encrypted ingress network is not supported yet");
  TRYV(check_nodes_support(store, "encrypted networks", kRelease5));
  TRY(network.encryption,
      create_encryption_keys(store, deps.swarm->data_port(), deps.loop.wall_now(), deps.entropy));
  network.vni |= kEncryptedVni;
  return {};
}

// The store's rules do not enforce a single ingress network, or a unique port for each encrypted network. Two
// managers may receive such requests at once, so these writes apply only if the store is unchanged since it
// was read.
static Task<Result<std::string>> propose_network(ApiDeps& deps, Manager& manager,
                                                 const ClusterNetwork& requested) {
  for (int attempts = 0;; ++attempts) {
    CO_TRYV(check_ingress(manager.store(), requested.network));
    ClusterNetwork network = requested;
    CO_TRYV(choose_ipv6_pool(manager.store(), network, deps.entropy));
    CO_TRYV(choose_overlay_subnet(manager.store(), network, deps.networks.external_routes()));
    CO_TRYV(validate_paired_ipv6(all_pools(network)));
    CO_TRYV(configure_encryption(deps, manager.store(), network));
    Command command;
    command.time = deps.loop.wall_now();
    const bool is_exclusive = network.network.ingress || network.encryption.port != 0;
    if (is_exclusive) command.base_index = manager.store().index;
    command.put(Kind::kNetwork, std::move(network), 0);
    auto result = co_await manager.propose(std::move(command));
    if (result) co_return requested.meta.id;
    if (!is_exclusive || result.error().code != Code::kConflict || attempts == 20)
      co_return std::unexpected(result.error());
    CO_TRYV(co_await manager.catch_up());
  }
}

Result<> check_network_name(ApiDeps& deps, const std::string& name) {
  if (!is_valid_dns_component(name))
    return fail(Code::kInvalid,
                "rpc error: code = InvalidArgument desc = name must be valid as a DNS name component");
  const auto local = deps.networks.find(name);
  // not a swarm network that was just removed
  const bool is_local = local && (*local)->scope != "swarm" && (*local)->name == name;
  if (is_local || is_cluster_network_name(deps, name))
    return fail(Code::kConflict, "network with name " + name + " already exists");
  return {};
}

Task<Result<std::string>> create_cluster_network(ApiDeps& deps, NetworkCreateOptions options) {
  const ManagerPtr manager = local_manager(deps);
  if (!deps.swarm->is_active() && !deps.swarm->lock_error())  // Docker responds with 403 on this route
    co_return fail(Code::kForbidden, deps.swarm->not_manager_error().message);
  if (!manager) co_return std::unexpected(deps.swarm->not_manager_error());
  if (uses_parent_interface(options.network.driver) || !options.network.config_from.empty())
    co_return co_await create_node_local_network(deps, manager, std::move(options));
  CO_TRYV(parse_overlay_options(options.network.options));
  if (!options.network.enable_ipv4)
    co_return fail(Code::kInvalid, "IPv4 cannot be disabled in a Swarm scoped network");
  if (options.network.enable_ipv6)
    CO_TRYV(check_nodes_support(manager->store(), "IPv6 in overlay networks", kRelease5));
  if (options.network.name.empty()) co_return fail(Code::kInvalid, "network name cannot be empty");
  CO_TRYV(check_network_name(deps, options.network.name));
  ClusterNetwork network;
  network.meta.id = deps.entropy.swarm_id();
  network.network = std::move(options.network);
  network.network.driver = "overlay";
  network.network.scope = "swarm";
  network.network.created = deps.loop.wall_now();
  co_return co_await propose_network(deps, *manager, network);
}

bool is_cluster_network_name(ApiDeps& deps, const std::string& name) {
  const ManagerPtr manager = local_manager(deps);
  return manager && !manager->store().indexes.networks_by_name(name).empty();
}

static Result<> check_unused(const Store& store, const ClusterNetwork& network) {
  const auto in_use = [&](const std::string& user) {
    return fail(Code::kInvalid, "rpc error: code = FailedPrecondition desc = network " + network.meta.id +
                                    " is in use by " + user);
  };
  if (const Service* service = find_service_using(store, network))
    return in_use("service " + service->meta.id);
  if (const ClusterTask* task = find_task_using(store, network)) return in_use("task " + task->meta.id);
  return {};
}

static Result<Command> removal_command(const Store& store, const std::string& id, WallTime now) {
  const ClusterNetwork* network = store.network(id);
  if (!network) return fail(Code::kNotFound, "network " + id + " not found");
  if (network->network.ingress)
    for (const auto& [service_id, service] : store.services)
      if (uses_ingress(service.spec))
        return fail(Code::kInvalid,
                    "rpc error: code = FailedPrecondition desc = ingress network cannot be removed because "
                    "service " +
                        service_id + " depends on it");
  TRYV(check_unused(store, *network));
  Command command;
  command.time = now;
  command.remove(Kind::kNetwork, id);
  return command;
}

Task<Result<>> remove_cluster_network(ApiDeps& deps, std::string id, Duration timeout) {
  const ManagerPtr manager = local_manager(deps);
  if (!manager) co_return std::unexpected(deps.swarm->not_manager_error());
  // An agent reports the removal of an attached container with a short delay.
  const auto is_detaching = [&] {
    const ClusterNetwork* network = manager->store().network(id);
    const ClusterTask* task = network && !find_service_using(manager->store(), *network)
                                  ? find_task_using(manager->store(), *network)
                                  : nullptr;
    return task && is_attachment(*task);
  };
  for (const MonoTime deadline = deps.loop.now() + timeout; is_detaching() && deps.loop.now() < deadline;)
    (void)co_await manager->changed().wait(deps.loop, std::min<Duration>(deadline - deps.loop.now(), 200ms));
  const auto next = [&] { return removal_command(manager->store(), id, deps.loop.wall_now()); };
  CO_TRYV(co_await propose_with_retry(*manager, next));
  deps.networks.retire_cluster_network(id);  // frees the name immediately
  co_return Result<>{};
}

}  // namespace panal
