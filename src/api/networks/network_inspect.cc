#include "api/networks/network_inspect.h"

#include <algorithm>

#include "network/paired_ipv6.h"
#include "network/pool.h"

namespace panal {

static std::string strip_prefix_length(const std::string& address) {
  return address.substr(0, address.find('/'));
}

// Returns an empty string if the task is not running or is not on the network.
static std::string task_address_on(const ClusterTask& task, const std::string& network_id) {
  if (task.status.state != TaskState::kRunning) return "";
  const auto attachment = std::ranges::find(task.networks, network_id, &TaskNetwork::network_id);
  return attachment == task.networks.end() ? "" : strip_prefix_length(attachment->address);
}

static std::string node_address(const Store& store, const std::string& node_id) {
  const Node* node = store.node(node_id);
  return node ? node->address : "";
}

JsonArray network_peers(const Store& store, const std::string& network_id) {
  std::set<std::string> nodes;
  for (const auto& [id, task] : store.tasks)
    if (!task_address_on(task, network_id).empty()) nodes.insert(task.node_id);
  JsonArray out;
  for (const auto& id : nodes)
    out.push_back(JsonObject{{"Name", id.substr(0, 12)}, {"IP", node_address(store, id)}});
  return out;
}

// Returns a service's entry without its tasks. "<nil>" is how Go prints a missing IP address.
static JsonObject empty_service(const Store& store, const std::string& service_id,
                                const std::string& network_id) {
  JsonObject out{{"VIP", "<nil>"}, {"Ports", JsonArray{}}, {"LocalLBIndex", 0}, {"Tasks", JsonArray{}}};
  const Service* service = store.service(service_id);
  if (!service) return out;
  for (const auto& vip : service->vips)
    if (vip.network_id == network_id) out["VIP"] = strip_prefix_length(vip.address);
  const ClusterNetwork* network = store.network(network_id);
  // Published ports are listed only on the ingress network, which carries their traffic.
  if (!network || !network->network.ingress) return out;
  JsonArray ports;
  for (const auto& port : service->ports)
    if (port.mode == PublishMode::kIngress)
      ports.push_back(
          Json("Target: " + std::to_string(port.target) + ", Publish: " + std::to_string(port.published)));
  out["Ports"] = ports;
  return out;
}

JsonObject network_services(const Store& store, const std::string& network_id) {
  JsonObject out;
  for (const auto& [id, task] : store.tasks) {
    const std::string address = task_address_on(task, network_id);
    if (address.empty()) continue;
    const bool is_standalone = is_attachment(task);
    const std::string service = is_standalone ? "" : task.service_name;
    if (!out.contains(service)) out[service] = empty_service(store, task.service_id, network_id);
    // The task of a global service has no slot number, so its name contains the node ID instead.
    const std::string slot = task.slot ? std::to_string(task.slot) : task.node_id;
    out[service].get_object()["Tasks"].get_array().push_back(
        JsonObject{{"Name", is_standalone ? task.service_name : task.service_name + "." + slot + "." + id},
                   {"EndpointID", id},
                   {"EndpointIP", address},
                   {"Info", JsonObject{{"Host IP", node_address(store, task.node_id)}}}});
  }
  return out;
}

std::vector<std::string> allocated_addresses(const Store& store, const Network& network) {
  std::vector<std::string> addresses;
  for (const auto& [id, service] : store.services)
    for (const VirtualIp& vip : service.vips)
      if (vip.network_id == network.id) addresses.push_back(vip.address);
  // Each node has an address of its own on the ingress network, for the routing mesh.
  if (network.ingress)
    for (const auto& [id, node] : store.nodes) addresses.push_back(node.mesh_address);
  for (const auto& [id, task] : store.tasks) {
    const auto attachment = std::ranges::find(task.networks, network.id, &TaskNetwork::network_id);
    if (is_terminal(task.status.state) || attachment == task.networks.end()) continue;
    addresses.push_back(attachment->address);
    // A task's IPv6 address is not stored. It is derived from the IPv4 address.
    addresses.push_back(paired_ipv6_address(network.pools, strip_prefix_length(attachment->address)));
  }
  return addresses;
}

JsonObject network_status(const Network& network, const std::vector<std::string>& addresses) {
  std::set<IpAddress> assigned;
  for (const std::string& address : addresses)
    if (const auto ip = parse_ip(strip_prefix_length(address))) assigned.insert(*ip);
  JsonObject subnets;
  for (const IpamPool& pool : network.pools) {
    const auto subnet = parse_subnet(pool.subnet);
    if (!subnet) continue;
    const PoolUsage usage = pool_usage(pool, assigned);
    subnets[format_subnet(*subnet)] =
        JsonObject{{"IPsInUse", usage.in_use}, {"DynamicIPsAvailable", usage.available}};
  }
  JsonObject ipam;
  if (!subnets.empty()) ipam["Subnets"] = std::move(subnets);
  return {{"IPAM", std::move(ipam)}};
}

}  // namespace panal
