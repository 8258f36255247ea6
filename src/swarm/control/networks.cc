#include "swarm/control/networks.h"

#include <algorithm>

#include "base/text.h"
#include "network/announcement_options.h"
#include "network/overlay_options.h"
#include "network/paired_ipv6.h"
#include "network/parent_options.h"
#include "network/pool.h"
#include "network/subnet.h"
#include "store/rules.h"
#include "swarm/allocator/allocator.h"
#include "swarm/allocator/encryption_keys.h"
#include "swarm/allocator/ipv6_pool.h"

namespace panal::control {

// ---- Validation

static Result<> check_network_name(const Context& context, const std::string& name) {
  if (!is_valid_dns_component(name))
    return invalid_argument(
        "name must be valid as a DNS name component: use up to 63 letters, digits, - and _, but no dots (in "
        "a "
        "Compose file, give the network another `name:`)");
  // The engine may still have its copy of a swarm network that was just removed. That is no conflict.
  const Network* local = context.local_network(name);
  const bool is_local = local && local->scope != "swarm" && local->name == name;
  if (is_local || !context.store.indexes.networks_by_name(name).empty())
    return fail(Code::kConflict, "network with name " + name + " already exists");
  return {};
}

static Result<> check_overlay_network(const Context& context, const Network& network) {
  TRYV(parse_overlay_options(network.options));
  if (!network.enable_ipv4) return fail(Code::kInvalid, "IPv4 cannot be disabled in a Swarm scoped network");
  if (network.name.empty()) return fail(Code::kInvalid, "network name cannot be empty");
  return check_network_name(context, network.name);
}

// Validates a network that each node instantiates on its own, such as macvlan. It checks only what holds for
// all nodes. A node-specific problem, such as a missing parent interface, shows up in that node's tasks.
static Result<> check_node_local_network(const Context& context, const Network& network) {
  if (network.driver != "bridge" && !uses_parent_interface(network.driver))
    return fail(Code::kUnsupported, "--config-from for " + network.driver + " networks is not supported yet");
  TRYV(check_network_name(context, network.name));
  // With --config-from, the options and subnets come from a config-only network on each node.
  if (network.config_from.empty()) {
    TRYV(parse_parent_options(network.driver, network.options));
    for (const IpamPool& pool : network.pools)
      if (!pool.subnet.empty()) TRYV(validate_pool(pool));
  }
  return {};
}

static Result<> check_ingress_network(const Store& store, const Network& network) {
  if (const ClusterNetwork* other = find_ingress(store))
    return fail(Code::kConflict, "rpc error: code = AlreadyExists desc = ingress network (" + other->meta.id +
                                     ") is already present");
  if (network.attachable || network.internal)
    return fail(
        Code::kInvalid,
        "an ingress network cannot be attachable or internal: it only carries traffic to published ports");
  if (network.pools.size() > 1)
    return fail(Code::kUnsupported, "an ingress network with more than one subnet is not supported yet");
  return {};
}

// ---- Creation

Result<ClusterNetwork> new_network(const Context& context, Network requested) {
  // Each node creates its own instance of a macvlan, ipvlan or --config-from network. Any other swarm network
  // is an overlay, so that tasks on different nodes can reach each other.
  if (uses_parent_interface(requested.driver) || !requested.config_from.empty()) {
    if (requested.driver.empty() || requested.driver == "default") requested.driver = "bridge";
    TRYV(check_node_local_network(context, requested));
  } else {
    requested.driver = "overlay";
    TRYV(check_overlay_network(context, requested));
  }
  ClusterNetwork network;
  network.meta.id = context.entropy.swarm_id();
  network.network = std::move(requested);
  network.network.scope = "swarm";
  network.network.created = context.now;
  return network;
}

// Creates the keys of a network with the option "encrypted". Any other network stays unchanged.
static Result<> configure_encryption(const Context& context, ClusterNetwork& network) {
  TRY(const OverlayOptions options, parse_overlay_options(network.network.options));
  if (!options.encrypted) return {};
  if (network.network.ingress)
    return fail(Code::kUnsupported, "an encrypted ingress network is not supported yet");
  TRY(network.encryption,
      create_encryption_keys(context.store, context.data_port, context.now, context.entropy));
  // This bit makes the VNI invalid for a node without encryption support, which then cannot send plaintext.
  network.vni |= kEncryptedVni;
  return {};
}

Result<Command> create_network(const Context& context, ClusterNetwork network) {
  // A node-local network is only a definition, so there is nothing to allocate.
  if (!spans_nodes(network)) return creation(context, Kind::kNetwork, std::move(network));

  if (network.network.ingress) TRYV(check_ingress_network(context.store, network.network));
  TRYV(choose_ipv6_pool(context.store, network, context.entropy));
  // An automatic subnet avoids the routes of this host.
  const auto local_routes = context.local_routes ? context.local_routes() : std::vector<std::string>{};
  TRYV(choose_overlay_subnet(context.store, network, local_routes));
  TRYV(validate_paired_ipv6(all_pools(network)));
  TRYV(configure_encryption(context, network));

  const bool is_exclusive = network.network.ingress || network.encryption.port != 0;
  Command command = creation(context, Kind::kNetwork, std::move(network));
  if (is_exclusive) command.base_index = context.store.index;
  return command;
}

// Returns the overlay network that a user's change creates, or null. A creation has the base version 0.
static const ClusterNetwork* created_overlay(const Change& change) {
  if (change.kind != Kind::kNetwork || !change.object || change.base_version != 0) return nullptr;
  const auto& network = std::get<ClusterNetwork>(*change.object);
  return spans_nodes(network) ? &network : nullptr;
}

static bool have_overlapping_subnets(const ClusterNetwork& first, const ClusterNetwork& second) {
  for (const IpamPool& first_pool : all_pools(first)) {
    const auto subnet = parse_subnet(first_pool.subnet);
    for (const IpamPool& second_pool : all_pools(second))
      if (const auto other = parse_subnet(second_pool.subnet); subnet && other && subnet->overlaps(*other))
        return true;
  }
  return false;
}

bool creates_overlay(const Command& command) {
  return std::ranges::any_of(command.changes,
                             [](const Change& change) { return created_overlay(change) != nullptr; });
}

Result<> recheck_new_overlays(const Store& store, const Command& command) {
  for (const Change& change : command.changes) {
    const ClusterNetwork* created = created_overlay(change);
    if (!created) continue;
    for (const auto& [id, other] : store.networks)
      if (spans_nodes(other) &&
          (wire_vni(other.vni) == wire_vni(created->vni) || have_overlapping_subnets(*created, other)))
        return out_of_sequence();
  }
  return {};
}

// ---- Removal

Result<Command> remove_network(const Context& context, const std::string& id) {
  const Store& store = context.store;
  const ClusterNetwork* network = store.network(id);
  if (!network) return fail(Code::kNotFound, "network " + id + " not found");
  for (const auto& [service_id, service] : store.services)
    if (network->network.ingress && uses_routing_mesh(service.spec))
      return failed_precondition("ingress network cannot be removed because service " + service_id +
                                 " depends on it");
  if (const Service* service = find_service_using(store, *network))
    return failed_precondition("network " + id + " is in use by service " + service->meta.id);
  if (const ClusterTask* task = find_task_using(store, *network))
    return failed_precondition("network " + id + " is in use by task " + task->meta.id);
  return removal(context, Kind::kNetwork, id);
}

}  // namespace panal::control
