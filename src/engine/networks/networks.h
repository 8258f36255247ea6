// The networks of this node: its local networks and the overlay networks that the swarm assigned to it. This
// class owns their records, addresses and published ports, and resolves container names. It changes the
// kernel through KernelNetwork.
#pragma once
#include <functional>
#include <map>
#include <set>

#include "engine/events.h"
#include "engine/networks/mesh_ports.h"
#include "engine/networks/properties.h"
#include "io/async_mutex.h"
#include "io/database.h"
#include "io/entropy.h"
#include "io/kernel_network.h"
#include "model/image.h"
#include "network/resolv_conf.h"
#include "network/subnet.h"

namespace panal {

// The daemon's network settings.
struct NetworkDefaults {
  std::vector<SubnetPool> pools = default_subnet_pools();
  bool bridge = true;               // Whether the default bridge exists.
  std::string bip, fixed_cidr;      // Of the default bridge; empty to choose automatically.
  std::string host_ip = "0.0.0.0";  // The default address for published ports.
  int mtu = 1500;
  bool icc = true, masquerade = true;
  bool ipv6 = false;  // Whether the default bridge has an IPv6 subnet.
  std::string fixed_cidr6;
  std::vector<std::string> host_gateways;  // If empty, the default bridge's gateways.
  // Defaults for new networks, by driver.
  std::map<std::string, std::map<std::string, std::string>> driver_options;
  DnsOptions resolv;
};

struct NetworksOptions {
  std::string namespaces;  // The directory of the namespace files.
  std::function<ResolvConf()> host_resolver;
  NetworkDefaults defaults;
  std::string bridge_name = "panal0";
};

// A request to publish a port on one of the host ports `first` to `last`, or on any free port if they are 0.
// Without `host_ip`, the network's default address applies.
struct PortRequest {
  std::string host_ip, protocol;
  uint16_t port = 0, first = 0, last = 0;
};

struct NameQuery;

class Networks {
 public:
  Networks(Loop& loop, Entropy& entropy, KernelNetwork& kernel, Database& db, Events& events,
           NetworksOptions options)
      : loop_(loop),
        entropy_(entropy),
        kernel_(kernel),
        db_(db),
        events_(events),
        options_(std::move(options)) {}
  Result<> load();
  // Creates the host interfaces of all stored networks, and the predefined networks on the first start. The
  // default bridge changes its subnet only while no container is running.
  Task<Result<>> setup(bool has_running_containers);

  // Finds a network by ID, name or unique ID prefix.
  Result<const Network*> find(const std::string& name) const;
  const std::map<std::string, Network>& all() const { return networks_; }
  // Returns whether `name` is the default bridge and the daemon's settings disable it. Its containers have
  // only a loopback interface.
  bool is_disabled(const std::string& name) const { return name == "bridge" && !find(name); }
  Task<Result<std::string>> create(Network network);
  Task<Result<>> remove(const std::string& name);

  struct Member {
    std::string container_id, container_name, endpoint_id, mac, address_cidr, address6_cidr;
    std::vector<std::string> names;  // The DNS names on this network.
    std::string stack;
    int gateway_priority = 0;
  };
  const std::map<std::string, Member>& members(const std::string& network_id) const;

  std::string namespace_path(const std::string& container_id) const {
    return options_.namespaces + "/" + container_id.substr(0, 24);
  }
  struct DefaultRoutes {
    bool ipv4 = false, ipv6 = false;
  };
  // Allocates the addresses of `endpoint` and creates the container's interface. `index` is the number of
  // that interface.
  Task<Result<>> connect(const Container& container, const std::string& network_name, Endpoint& endpoint,
                         int index, DefaultRoutes routes);
  Task<Result<>> disconnect(const Container& container, const std::string& network_name, Endpoint& endpoint,
                            int index, bool namespace_removed);
  // These maintain the members of the networks host and none, which have no interface. They ignore other
  // containers.
  void connect_builtin(const Container& container);
  void adopt_builtin(const Container& container);
  void disconnect_builtin(const Container& container);
  // Updates the container's DNS name.
  void rename_container(const Container& container, const std::string& old_name);
  // Registers the existing endpoint of a running container at daemon startup.
  void adopt(const Container& container, const std::string& network_name, const Endpoint& endpoint);
  // The name of the host's end of a container's veth pair.
  static std::string host_interface_name(const Container& container, int index) {
    return "veth" + container.id.substr(0, 7) + std::to_string(index);
  }
  // At daemon startup, recreates a running container's interface if it is recorded but missing in the kernel.
  // Returns true if it did.
  Task<Result<bool>> restore(const Container& container, const std::string& network_name, Endpoint& endpoint);
  // At daemon startup, removes the veth interfaces of the containers in `ids`, except for the recorded ones
  // in `known`.
  Task<void> remove_stale_veths(const std::set<std::string>& ids, const std::set<std::string>& known);
  // Removes unrecorded macvlan and ipvlan interfaces, which are visible only in the running container's
  // namespace.
  Task<void> remove_stale_subinterfaces(const Container& container);
  // Returns a container's networks in the order in which they may provide the default route: the ingress
  // network, then by gateway priority, the primary network first, then by name. The egress bridge is last.
  std::vector<std::string> gateway_order(const Container& container) const;
  // Points the running container's default routes at the first network that has a gateway.
  Task<Result<>> update_default_routes(const Container& container);

  // The addresses that a container's published ports lead to, from its first non-internal bridge network of
  // each IP version.
  struct PortTarget {
    std::string ipv4, ipv6, host_binding;
    bool routed4 = false, routed6 = false;
    bool has_address() const { return !ipv4.empty() || !ipv6.empty(); }
  };
  PortTarget port_target(const Container& container) const;
  // Reserves all of the requested host ports or none, and chooses the dynamic ones.
  Result<std::vector<PublishedPort>> reserve_ports(const Container& container, const PortTarget& target,
                                                   const std::vector<PortRequest>& requests);
  Task<void> unpublish(std::vector<PublishedPort> ports);
  MeshPorts& mesh_ports() { return mesh_ports_; }
  void adopt_ports(const std::vector<PublishedPort>& ports);

  // Serves DNS at 127.0.0.11 in the container's namespace until the namespace is removed.
  Task<Result<>> start_resolver(const Container& container);
  std::string resolv_conf(const Container& container, ResolverMode resolver) const;
  ResolverMode default_bridge_resolver_mode(const Container& container) const;
  // Adds the daemon's default options for new networks of this driver. An empty driver means bridge.
  void add_default_options(const std::string& driver, std::map<std::string, std::string>& options) const;
  // The addresses that "host-gateway" resolves to.
  std::vector<std::string> host_gateways() const;
  /// The IPv4 subnets that the host routes to, except those of this engine's own networks.
  std::vector<std::string> external_routes() const;
  KernelNetwork& kernel() { return kernel_; }

  // Resolves a name in the endpoint table of an overlay network. Returns nullopt if the table does not have
  // the name.
  std::function<std::optional<std::vector<std::string>>(const std::string& network_id,
                                                        const NameQuery& query)>
      cluster_names;
  std::function<std::optional<std::string>(const std::string& network_id, const std::string& address)>
      cluster_name_of;
  // Returns the addresses that a lowercase name has through the container's links.
  std::function<std::set<std::string>(const std::string& container_id, const std::string& name)>
      linked_addresses;
  // The static addresses and host ports of all containers, running or not. Dynamic allocation skips them.
  std::function<std::set<std::string>(const std::string& network_name)> fixed_addresses;
  std::function<std::set<std::pair<std::string, uint16_t>>()> fixed_ports;
  // The attachment of a standalone container to an attachable overlay network. The error of a failed request
  // is shown to the user.
  struct ClusterAttachment {
    std::string network, address;  // The name, and the address in CIDR form.
  };
  std::function<Task<Result<ClusterAttachment>>(const Container& container, std::string network,
                                                const Endpoint& request)>
      attach_cluster;
  std::function<void(const std::string& attachment)> detach_cluster;
  // Whether an unknown network name may belong to a swarm network.
  std::function<bool()> in_cluster = [] { return false; };
  // Waits until a container can reach the services on its overlay networks. It is called before the
  // container's process starts.
  std::function<Task<Result<>>(const Container& container)> reach_cluster =
      [](const Container&) -> Task<Result<>> { co_return Result<>{}; };
  Task<Result<>> ensure_egress_bridge();
  // Adds or updates a network that the swarm manages.
  Task<Result<>> adopt_cluster_network(Network network);
  Task<void> forget_cluster_network(std::string id);
  // Frees the name of a network that the swarm has removed. The network keeps working for its local
  // containers under its ID.
  void retire_cluster_network(const std::string& id);
  std::string sandbox_path(const std::string& network_id) const {
    return options_.namespaces + "/ov-" + network_id.substr(0, 12);
  }

 private:
  Result<> apply_config_from(Network& network) const;
  Result<> choose_interface(Network& network) const;
  Result<> choose_parent(Network& network) const;
  Task<Result<>> ensure_host_interface(const Network& network);
  Task<Result<>> ensure_bridge(const Network& network);
  Task<Result<>> remove_host_interface(const Network& network);
  const Network* network_of(const std::string& name, const Endpoint& endpoint) const;
  Task<Result<>> reconcile_default_bridge(Network& network, bool has_running_containers);
  Task<Result<>> remove_default_bridge();
  void update_docker0_alias();
  Result<> choose_subnets(Network& network) const;
  Result<IpamPool> choose_subnet(IpamPool pool, bool ipv6, bool needs_gateway = true) const;
  std::vector<IpSubnet> subnets_in_use() const;
  std::vector<IpSubnet> host_routes() const;
  AttachPlan attach_plan(const Container& container, const Network& network, const Endpoint& endpoint,
                         DefaultRoutes routes) const;
  Task<Result<>> attach_endpoint(const Container& container, const std::string& network_name,
                                 Endpoint& endpoint, int index, DefaultRoutes routes,
                                 const std::string& wanted_address);
  Task<Result<>> attach_if_cluster(const Container& container, const std::string& network_name,
                                   Endpoint& endpoint, std::string& address);
  struct Allocation {
    IpAddress address;
    const IpamPool* pool = nullptr;  // Points into the network that was passed in.
  };
  Result<Allocation> allocate_address(const Network& network, bool ipv6, const std::string& requested,
                                      const std::string& previous);
  Result<> assign_addresses(const Container& container, const Network& network, Endpoint& endpoint,
                            const std::string& requested);
  std::set<IpAddress> used_addresses(const Network& network) const;
  Task<std::string> handle_query(std::string container_id, std::string query,
                                 KernelNetwork::DnsTransport transport);
  Task<std::string> resolve_query(std::string container_id, std::string query,
                                  KernelNetwork::DnsTransport transport);
  std::optional<std::vector<std::string>> resolve(const std::string& container_id,
                                                  const std::string& name) const;
  std::optional<std::string> resolve_reverse(const std::string& container_id,
                                             const std::string& address) const;
  std::vector<KernelNetwork::DnsUpstream> upstreams(const std::string& container_id) const;
  Task<std::vector<std::string>> filter_refusing(std::string container_id,
                                                 std::vector<std::string> addresses);
  Result<std::vector<PublishedPort>> allocate_ports(const PortRequest& request, const PortTarget& target,
                                                    const std::set<MeshPorts::Key>& fixed);
  MeshPorts::Deps mesh_port_deps();
  Result<> acquire_port(const PublishedPort& port);
  bool is_port_reserved(const PublishedPort& port) const;
  void release_port(const PublishedPort& port);

  Loop& loop_;
  Entropy& entropy_;
  KernelNetwork& kernel_;
  Database& db_;
  Events& events_;
  NetworksOptions options_;
  AsyncMutex egress_mutex_;                                       // Held while the egress bridge is created.
  std::map<std::string, Network> networks_;                       // By ID.
  std::map<std::string, std::map<std::string, Member>> members_;  // By network ID and container ID.
  std::map<std::string, std::vector<std::string>> custom_dns_;    // The --dns servers, by container ID.
  MeshPorts mesh_ports_{mesh_port_deps()};
  std::set<std::tuple<std::string, uint16_t, std::string>> ports_;  // Protocol, port and host IP.
  std::map<std::string, std::vector<std::string>> networks_of_;     // Network IDs, by container ID.
};

}  // namespace panal
