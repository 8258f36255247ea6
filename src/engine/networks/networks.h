// The networks of this node: its local networks and the swarm networks that are assigned to it. This class
// creates, stores and removes them, and owns the components that connect containers, allocate ports and
// resolve names. A record is written before its interface is created and erased after it is removed, so
// setup() can finish whatever a crash interrupted.
#pragma once
#include "engine/networks/default_bridge.h"
#include "engine/networks/network_endpoints.h"
#include "engine/networks/port_allocator.h"
#include "io/async_mutex.h"
#include "io/database.h"

namespace panal {

class Networks {
 public:
  Networks(Loop& loop, Entropy& entropy, KernelNetwork& kernel, Database& db, Events& events,
           NetworksOptions options);
  Networks(const Networks&) = delete;
  Networks& operator=(const Networks&) = delete;

  // Reads the stored networks.
  Result<> load();
  // Creates the host interfaces of all stored networks, and the predefined networks on the first start.
  Task<Result<>> setup(bool has_running_containers);

  // Each implementation must outlive all later calls.
  NetworkHooks& hooks() { return hooks_; }

  const NetworkRegistry& registry() const { return registry_; }
  NetworkEndpoints& endpoints() { return endpoints_; }
  PortAllocator& ports() { return ports_; }
  MeshPorts& mesh_ports() { return ports_.mesh_ports(); }
  EmbeddedResolver& resolver() { return resolver_; }
  KernelNetwork& kernel() { return kernel_; }

  // Finds a network by ID, name or unique ID prefix.
  Result<const Network*> find(const std::string& name) const { return registry_.find(name); }
  const std::map<std::string, Network>& all() const { return registry_.all(); }
  const NetworkRegistry::Members& members(const std::string& network_id) const {
    return registry_.members(network_id);
  }
  std::string namespace_path(const std::string& container_id) const { return paths_.container(container_id); }
  // Returns the network namespace that holds an overlay network's bridge and VXLAN device.
  std::string sandbox_path(const std::string& network_id) const { return paths_.overlay(network_id); }
  // Returns the addresses that "host-gateway" resolves to.
  std::vector<std::string> host_gateways() const;
  // Returns the host's routed subnets, which the managers avoid when they choose one for a swarm network.
  std::vector<std::string> external_routes() const { return subnets_.external_routes(); }

  // Adds the daemon's default options for new networks of this driver. An empty driver means bridge.
  void add_default_options(const std::string& driver, std::map<std::string, std::string>& options) const;
  // Returns the ID of the new network once its record is durable.
  Task<Result<std::string>> create(Network network);
  Task<Result<>> remove(const std::string& name);
  // Gives the predefined network of the same name the ID and the subnets of `network`. It must be unused.
  Task<Result<>> replace_predefined(Network network);

  // ---- Swarm networks

  bool is_in_swarm() const { return hooks_.swarm && hooks_.swarm->is_in_swarm(); }
  // Creates the network docker_gwbridge, which gives containers on overlay networks a route to external
  // hosts, unless it exists.
  Task<Result<>> ensure_egress_bridge();
  // Adds or updates a network that the swarm manages. An update is kept only in memory. Another overlay
  // network with the same name is retired; see retire_cluster_network().
  Task<Result<>> adopt_cluster_network(Network network);
  // Frees the name of a network that the swarm has removed. The network keeps working for its local
  // containers under its ID.
  void retire_cluster_network(const std::string& id) { registry_.retire(id); }
  // Deletes the record and the members of a swarm network. The caller removes its interfaces.
  Task<void> forget_cluster_network(std::string id);

 private:
  Task<Result<>> ensure_predefined(std::string name, std::string driver, bool has_running_containers);
  Task<Result<>> remove_default_bridge();
  Result<> allocate_interface_and_subnets(Network& network);

  Loop& loop_;
  Entropy& entropy_;
  KernelNetwork& kernel_;
  Database& db_;
  Events& events_;
  const NetworksOptions options_;
  const NamespacePaths paths_;
  NetworkHooks hooks_;
  NetworkRegistry registry_;
  SubnetAllocator subnets_;
  HostInterfaces interfaces_;
  DefaultBridge default_bridge_;
  PortAllocator ports_;
  EmbeddedResolver resolver_;
  NetworkEndpoints endpoints_;
  AsyncMutex egress_mutex_;  // Held while the egress bridge is created.
};

// Returns the bridges that Panal created. Other nodes cannot reach the addresses on them.
std::set<std::string> managed_bridges(const Networks& networks);

}  // namespace panal
