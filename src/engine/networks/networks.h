// The node's networks: bridge networks of its own, overlay networks the cluster gave it. Owns the address
// books; the kernel part goes through ports KernelNetwork. Names of containers are answered here (DNS at
// 127.0.0.11).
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

/// What the daemon's options say of networks.
struct NetworkDefaults {
  std::vector<SubnetPool> pools = default_subnet_pools();
  bool bridge = true;               // false: there is no default one
  std::string bip, fixed_cidr;      // of the default bridge; empty: chosen
  std::string host_ip = "0.0.0.0";  // where its ports are published that name no address
  int mtu = 1500;
  bool icc = true, masquerade = true;
  bool ipv6 = false;  // the default bridge has an IPv6 subnet, too
  std::string fixed_cidr6;
  std::vector<std::string> host_gateways;                                    // empty: the default bridge's
  std::map<std::string, std::map<std::string, std::string>> driver_options;  // of new networks, by driver
  DnsOptions resolv;
};

struct NetworksOptions {
  std::string namespaces;  // folder of namespace files
  std::function<ResolvConf()> host_resolver;
  NetworkDefaults defaults;
  std::string bridge_name = "panal0";
};

/// A port somebody wants published: on `host_ip` or, without one, where the network and the daemon say; any
/// of first..last, 0: a free one.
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
  /// Brings the kernel to what the table says; makes the predefined networks on first start. The default
  /// bridge changes its subnet only while no container runs.
  Task<Result<>> setup(bool has_running_containers);

  /// By name, id or unique id prefix. "network NAME not found".
  Result<const Network*> find(const std::string& name) const;
  const std::map<std::string, Network>& all() const { return networks_; }
  /// The default network, which the daemon's settings have switched off: who is on it has its loopback alone.
  bool is_disabled(const std::string& name) const { return name == "bridge" && !find(name); }
  Task<Result<std::string>> create(Network network);
  Task<Result<>> remove(const std::string& name);

  struct Member {
    std::string container_id, container_name, endpoint_id, mac, address_cidr, address6_cidr;
    std::vector<std::string> names;  // what DNS answers on this network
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
  /// Gives `endpoint` its addresses and plugs the container in. `index` numbers its interfaces.
  Task<Result<>> connect(const Container& container, const std::string& network_name, Endpoint& endpoint,
                         int index, DefaultRoutes routes);
  Task<Result<>> disconnect(const Container& container, const std::string& network_name, Endpoint& endpoint,
                            int index, bool namespace_removed);
  /// Membership of the networks host and none, which have no interface. Other containers are left alone.
  void connect_builtin(const Container& container);
  void adopt_builtin(const Container& container);
  void disconnect_builtin(const Container& container);
  /// A container has another name: DNS answers that one.
  void rename_container(const Container& container, const std::string& old_name);
  /// Takes back what a running container already has, at daemon start.
  void adopt(const Container& container, const std::string& network_name, const Endpoint& endpoint);
  /// The host's end of a container's interface on a bridge.
  static std::string host_interface_name(const Container& container, int index) {
    return "veth" + container.id.substr(0, 7) + std::to_string(index);
  }
  /// At daemon start: plugs a running container in again where the record says that it is and the kernel that
  /// it is not. True: it did.
  Task<Result<bool>> restore(const Container& container, const std::string& network_name, Endpoint& endpoint);
  /// At daemon start: unplugs containers of `ids` where no record says that they are. `known`:
  /// host_interface_name() of those where one does.
  Task<void> remove_stale_veths(const std::set<std::string>& ids, const std::set<std::string>& known);
  /// The same of interfaces that share one of the host's, which only the running container's namespace shows.
  Task<void> remove_stale_subinterfaces(const Container& container);
  /// A container's networks in the order in which they may give the default route: the mesh's, then by
  /// priority, the primary one, by name; the egress bridge is last.
  std::vector<std::string> gateway_order(const Container& container) const;
  /// Leads the running container's default routes over the first network that has a gateway.
  Task<Result<>> update_default_routes(const Container& container);

  /// Where a container's ports are published: the first networks of either family that lead outside.
  struct PortTarget {
    std::string ipv4, ipv6, host_binding;
    bool routed4 = false, routed6 = false;
    bool has_address() const { return !ipv4.empty() || !ipv6.empty(); }
  };
  PortTarget port_target(const Container& container) const;
  /// Takes the wished ports for the kernel to publish; fills in random ones. All or nothing.
  Result<std::vector<PublishedPort>> reserve_ports(const Container& container, const PortTarget& target,
                                                   const std::vector<PortRequest>& requests);
  Task<void> unpublish(std::vector<PublishedPort> ports);
  MeshPorts& mesh_ports() { return mesh_ports_; }
  void adopt_ports(const std::vector<PublishedPort>& ports);

  /// Answers at 127.0.0.11 in the container's namespace, until that goes.
  Task<Result<>> start_resolver(const Container& container);
  std::string resolv_conf(const Container& container, ResolverMode resolver) const;
  ResolverMode default_bridge_resolver_mode(const Container& container) const;
  /// Adds what the daemon's settings give to new networks of this driver ("": bridge).
  void add_default_options(const std::string& driver, std::map<std::string, std::string>& options) const;
  /// What "host-gateway" stands for.
  std::vector<std::string> host_gateways() const;
  /// The IPv4 subnets that the host routes to, except those of this engine's own networks.
  std::vector<std::string> external_routes() const;
  KernelNetwork& kernel() { return kernel_; }

  /// Overlay networks of the cluster: answers of the replicated endpoint table. nullopt: not a name of the
  /// cluster's.
  std::function<std::optional<std::vector<std::string>>(const std::string& network_id,
                                                        const NameQuery& query)>
      cluster_names;
  std::function<std::optional<std::string>(const std::string& network_id, const std::string& address)>
      cluster_name_of;
  /// What a container's own links call by this name in lower case: addresses of both families.
  std::function<std::set<std::string>(const std::string& container_id, const std::string& name)>
      linked_addresses;
  /// What containers asked for by number, whether they run or not: addresses on a network, {protocol, port}
  /// of the host. Chosen for nobody else.
  std::function<std::set<std::string>(const std::string& network_name)> fixed_addresses;
  std::function<std::set<std::pair<std::string, uint16_t>>()> fixed_ports;
  /// A place on an attachable network for a plain container; `wish.attachment` names it. Fails with what
  /// `docker run` is to say.
  struct ClusterAttachment {
    std::string network, address;  // name, CIDR
  };
  std::function<Task<Result<ClusterAttachment>>(const Container& container, std::string network,
                                                const Endpoint& request)>
      attach_cluster;
  std::function<void(const std::string& attachment)> detach_cluster;
  /// Names that are unknown here may be those of the cluster's networks.
  std::function<bool()> in_cluster = [] { return false; };
  /// Before a container's program runs: what it may reach over the cluster's networks is there.
  std::function<Task<Result<>>(const Container& container)> reach_cluster =
      [](const Container&) -> Task<Result<>> { co_return Result<>{}; };
  Task<Result<>> ensure_egress_bridge();
  /// Adds or removes a network the cluster manages.
  Task<Result<>> adopt_cluster_network(Network network);
  Task<void> forget_cluster_network(std::string id);
  /// The cluster has removed it: it works on for those who are still on it here, known by its id alone, so
  /// that another may have its name.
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
    const IpamPool* pool = nullptr;  // of the network that was given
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
  AsyncMutex egress_mutex_;                                       // its bridge is being made
  std::map<std::string, Network> networks_;                       // by id
  std::map<std::string, std::map<std::string, Member>> members_;  // network id -> container id
  std::map<std::string, std::vector<std::string>> custom_dns_;    // container id -> its --dns
  MeshPorts mesh_ports_{mesh_port_deps()};
  std::set<std::tuple<std::string, uint16_t, std::string>> ports_;  // protocol, port, host ip
  std::map<std::string, std::vector<std::string>> networks_of_;     // container id -> network ids, for DNS
};

}  // namespace panal
