#include "agent/overlay_networks.h"

#include <algorithm>

#include "base/log.h"
#include "engine/networks/properties.h"
#include "model/ingress_status.h"
#include "network/ipv4.h"
#include "network/overlay_options.h"
#include "network/paired_ipv6.h"
#include "swarm/allocator/encryption_keys.h"
#include "swarm/allocator/ipv6_pool.h"

namespace panal {

static constexpr size_t kKeysPerNetwork = 3;  // The previous, the current and the next one.

// ---- Creating

Task<Result<>> OverlayNetworks::ensure(ClusterNetwork network) {
  if (network.network.ingress) co_return Result<>{};
  if (!spans_nodes(network)) co_return co_await ensure_local_network(std::move(network));

  const std::string& id = network.meta.id;
  Network local = network.network;
  local.id = id;
  local.vni = wire_vni(network.vni);
  local.pools = all_pools(network);
  CO_TRYV(co_await networks_.adopt_cluster_network(local));
  CO_TRYV(co_await ensure_encryption(id));  // Before any packet can be sent.
  const OverlayPlan plan = make_plan(network);
  // An existing overlay is set up again only if this node's data address has changed.
  if (!overlays_.contains(id) || underlay_addresses_[id] != plan.underlay_address) {
    CO_TRY(const bool preexisted, co_await networks_.kernel().ensure_overlay(plan));
    if (preexisted) preexisting_.insert(id);
    overlays_.insert(id);
    underlay_addresses_[id] = plan.underlay_address;
  }
  if (local.name == kHttpIngressNetwork) CO_TRYV(co_await ensure_isolation(id));
  co_return Result<>{};
}

// What an earlier daemon has left in the kernel may be newer than the saved tables.
bool OverlayNetworks::has_newer_kernel_state(const std::string& network_id) const {
  return !tables_.assignments.is_from_leader() && preexisting_.contains(network_id);
}

// Creates a node-local network with swarm scope, unless it exists. The settings come from the swarm or from a
// local config-only network.
Task<Result<>> OverlayNetworks::ensure_local_network(ClusterNetwork network) {
  if (networks_.all().contains(network.meta.id)) co_return Result<>{};
  co_await remove_idle_local_networks(tables_.assignments);  // A removed network may have had the same name.
  Network local = network.network;
  local.id = network.meta.id;
  CO_TRYV(co_await networks_.create(std::move(local)));
  co_return Result<>{};
}

Task<Result<>> OverlayNetworks::apply(NetworkTable table) {
  const ClusterNetwork& network = table.network;
  if (network.network.ingress || !spans_nodes(network)) co_return Result<>{};
  CO_TRYV(co_await ensure(network));
  if (has_newer_kernel_state(network.meta.id)) co_return Result<>{};

  std::vector<OverlayPeer> peers;
  const std::vector<IpamPool> pools = all_pools(network);
  for (const EndpointRow& row : table.rows) {
    if (row.local || row.node_address.empty()) continue;
    // The table has only an endpoint's IPv4 address, from which every node derives the MAC and IPv6
    // addresses.
    const std::string mac = mac_for_ip(parse_ip4(row.address).value_or(0));
    peers.push_back({row.address, mac, row.node_address});
    if (const auto ipv6 = paired_ipv6_address(pools, row.address); !ipv6.empty())
      peers.push_back({ipv6, mac, row.node_address});
  }
  co_return co_await networks_.kernel().set_peers(networks_.sandbox_path(network.meta.id), peers);
}

OverlayPlan OverlayNetworks::make_plan(const ClusterNetwork& network) const {
  OverlayPlan plan;
  plan.sandbox = networks_.sandbox_path(network.meta.id);
  // The stored VNI of an encrypted network has a marker above its 24 bits, which wire_vni() removes.
  plan.vni = wire_vni(network.vni);
  plan.underlay_address = tables_.data_address;
  // Only an encrypted network has a UDP port of its own.
  plan.port = network.encryption.port != 0 ? network.encryption.port : tables_.data_port;
  plan.mtu = parse_overlay_options(network.network.options).value_or(OverlayOptions{}).mtu;
  return plan;
}

// ---- Isolation

// An endpoint without a service is a proxy's. Only on an attachable network can it be a user's container.
static bool is_proxy_endpoint(const NetworkTable& table, const EndpointRow& row) {
  return row.service_id.empty() &&
         (!table.network.network.attachable || row.service_name == kIngressProxyName);
}

// Lets the containers on the network exchange traffic only with the proxies, so that none can bypass the
// protection of another's routes. A proxy's container exists before it joins, so its port is never blocked.
Task<Result<>> OverlayNetworks::ensure_isolation(std::string network_id) {
  if (has_newer_kernel_state(network_id)) co_return Result<>{};
  OverlayProxies proxies;
  for (const auto& [id, live] : containers_.all())
    if (live->record.is_system) proxies.local_interface_prefixes.insert(host_interface_prefix(id));
  if (const NetworkTable* table = tables_.find(network_id))
    for (const EndpointRow& row : table->rows)
      if (!row.local && is_proxy_endpoint(*table, row))
        proxies.remote_macs.insert(mac_for_ip(parse_ip4(row.address).value_or(0)));

  const auto isolated =
      co_await filters_.isolate_overlay(networks_.sandbox_path(network_id), std::move(proxies));
  if (isolated) co_return isolated;
  co_return fail(wrap(std::string("failed to isolate the tasks on network ") + kHttpIngressNetwork +
                          ", which needs nftables for bridges (or give the service its own overlay network)",
                      isolated.error()));
}

// ---- Encryption

// Returns the IPsec state that this node needs for the network. The peers are all nodes that have an endpoint
// on the network.
OverlayEncryption OverlayNetworks::make_encryption(const NetworkTable& table) const {
  const EncryptionKeys& keys = table.network.encryption;
  OverlayEncryption encryption{.port = keys.port, .keys = keys.keys, .key_number = keys.key_number};
  std::set<std::string> member_nodes;
  for (const EndpointRow& row : table.rows) member_nodes.insert(row.node_id);
  // A node's mesh index is part of its IPsec SPIs. It is 0 until the leader has allocated it.
  for (const auto& node : tables_.assignments.mesh_nodes) {
    if (node.meta.id == tables_.node_id)
      encryption.self = {tables_.data_address, node.mesh_index};
    else if (member_nodes.contains(node.meta.id) && node.mesh_index != 0 && !node.address.empty())
      encryption.peers.push_back({data_address(node), node.mesh_index});
  }
  return encryption;
}

// Gives the kernel the current IPsec keys and peers of an encrypted network. Fails with kUnavailable until
// this node has its mesh index and all keys.
Task<Result<>> OverlayNetworks::ensure_encryption(std::string network_id) {
  const NetworkTable* table = tables_.find(network_id);
  // A port of 0 means that the network is not encrypted.
  if (!table || table->network.encryption.port == 0) co_return Result<>{};
  const std::string context = "network " + table->network.network.name + " is encrypted";
  const OverlayEncryption desired = make_encryption(*table);
  if (const auto current = encryption_.find(network_id);
      current != encryption_.end() && current->second == desired)
    co_return Result<>{};

  if (desired.self.index == 0 || desired.keys.size() != kKeysPerNetwork)
    co_return fail(Code::kUnavailable, context + ", and this node has no keys for it yet");
  if (const auto encrypted = co_await networks_.kernel().encrypt_overlay(desired); !encrypted)
    co_return fail(wrap(context, encrypted.error()));
  encryption_[network_id] = desired;
  co_return Result<>{};
}

// ---- Removing

bool OverlayNetworks::is_in_use(const std::string& network_id) const {
  return !networks_.members(network_id).empty() ||
         std::ranges::any_of(pins_, [&](const auto& pin) { return pin.second == network_id; });
}

Task<void> OverlayNetworks::remove_idle(const Assignments& assigned) {
  co_await remove_idle_local_networks(assigned);

  std::set<std::string> candidates = overlays_;
  for (const auto& [id, network] : networks_.all()) {
    // The current ingress network belongs to IngressMesh. One that the swarm has removed is named by its ID.
    const bool is_current_ingress = network.ingress && network.name != id;
    if (network.driver == "overlay" && !is_current_ingress) candidates.insert(id);
  }
  for (const NetworkTable& table : assigned.networks) candidates.erase(table.network.meta.id);
  for (const auto& id : candidates)
    if (!is_in_use(id)) co_await remove_overlay(id);
}

Task<void> OverlayNetworks::remove_all() {
  const Assignments none;
  co_await remove_idle_local_networks(none);
  for (const auto& id : std::exchange(overlays_, {})) co_await remove_overlay(id);
}

Task<void> OverlayNetworks::remove_idle_local_networks(const Assignments& assigned) {
  std::set<std::string> candidates;
  for (const auto& [id, network] : networks_.all())
    if (network.scope == "swarm" && network.driver != "overlay") candidates.insert(id);
  for (const NetworkTable& table : assigned.networks) candidates.erase(table.network.meta.id);
  for (const auto& id : candidates)
    if (!is_in_use(id)) (void)co_await networks_.remove(id);  // The next set of tables retries.
}

Task<void> OverlayNetworks::remove_overlay(std::string id) {
  // The removal uses only the plan's sandbox path, which depends on nothing but the ID.
  ClusterNetwork network;
  network.meta.id = id;
  if (const auto removed = co_await networks_.kernel().remove_overlay(make_plan(network)); !removed)
    log::warn("failed to remove an overlay network", {{"error", removed.error().message}});
  // A failure is ignored, because leftover IPsec state only protects a port that no network uses any more.
  if (const auto encryption = encryption_.extract(id))
    (void)co_await networks_.kernel().remove_encryption(encryption.mapped().port);
  overlays_.erase(id);
  underlay_addresses_.erase(id);
  co_await networks_.forget_cluster_network(id);
}

}  // namespace panal
