// The interface through which the engine and the agent configure the kernel's networking. Calls may be
// repeated, with two caveats: attach() and attach_mesh() recreate the interface, and bind_host_port() may
// fail for a port that it has already bound. Addresses are text such as "10.0.1.2", "172.17.0.1/16" or
// "02:42:0a:00:01:02". sys/network implements it.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "base/time.h"
#include "io/network_plans.h"
#include "model/container.h"
#include "model/id_map.h"

namespace panal {

struct FirewallStatus {
  // Where the daemon keeps rules: iptables-nft, iptables-legacy, firewalld.
  std::vector<std::string> managed;
  struct Problem {
    std::string description;
    std::string fix;  // Shell commands, if there is a fix.
    bool operator==(const Problem&) const = default;
  };
  std::vector<Problem> problems;
};

// The user namespace that owns a container's network namespace: either a new one with `ids`, or that of
// another container at `joined_path`.
struct NamespaceOwner {
  IdMap ids;
  std::string joined_path;
};
inline std::string user_namespace_of(const std::string& net_path) { return net_path + ".user"; }

class KernelNetwork {
 public:
  virtual ~KernelNetwork() = default;
  // Loads the node's static rules, sets up the host's firewall and IP forwarding, and starts to repair what
  // other programs change. Call it once, at startup.
  virtual Task<Result<>> setup() = 0;
  // With an owner, it also creates the user namespace at user_namespace_of(path).
  virtual Task<Result<>> create_namespace(std::string path, std::optional<NamespaceOwner> owner) = 0;
  // Removes every veth, macvlan and ipvlan interface of a namespace, whatever its name. A namespace that does
  // not exist has none.
  virtual Task<Result<>> detach_all(std::string ns_path) = 0;
  // The namespace and its interfaces remain for as long as a process or a socket uses it.
  virtual Task<Result<>> remove_namespace(std::string path) = 0;
  virtual Task<Result<>> ensure_bridge(BridgePlan plan) = 0;
  virtual Task<Result<>> remove_bridge(std::string name) = 0;
  // Undoes ensure_bridge() on an external bridge. The bridge and its addresses remain.
  virtual Task<Result<>> release_bridge(std::string name) = 0;
  // Gives the bridge the alternative name docker0 for as long as Docker is not installed and the name is
  // free. An empty name removes the alternative name.
  virtual void alias_as_docker0(const std::string& bridge) = 0;
  // Returns the bridge's IPv4 and IPv6 addresses in CIDR form, or none if it does not exist. Fails if the
  // interface is not a bridge.
  virtual Result<std::vector<std::string>> bridge_addresses(const std::string& name) = 0;
  // These create the parent interface of a macvlan or ipvlan network unless it exists: a VLAN on another
  // interface, or a dummy interface.
  virtual Task<Result<>> ensure_vlan(std::string name, std::string parent, int id) = 0;
  virtual Task<Result<>> ensure_dummy(std::string name) = 0;
  virtual Task<Result<>> attach(AttachPlan plan) = 0;
  // Removes an interface. An empty `ns_path` means the host's namespace.
  virtual Task<Result<>> detach(std::string ns_path, std::string name) = 0;
  // Returns the names of the macvlan and ipvlan interfaces in a namespace.
  virtual Task<Result<std::vector<std::string>>> list_subinterfaces(std::string ns_path) = 0;
  // Sets a default route through an existing interface for each of `gateways`. An all-zero gateway means a
  // route without a gateway.
  virtual Task<Result<>> set_gateways(std::string ns_path, std::string name,
                                      std::vector<std::string> gateways) = 0;
  virtual Task<Result<>> publish(std::vector<PublishedPort> ports) = 0;
  virtual Task<Result<>> unpublish(std::vector<PublishedPort> ports) = 0;
  // Binds the port on the host, so that no host process can listen on a port whose traffic is redirected.
  // Fails if a host process has the port. The socket closes with the daemon and is never inherited. On an
  // IPv6 address it also relays traffic, because NAT rules cover neither [::1] nor containers without IPv6.
  // If the container refuses a relayed TCP connection, the relay tries `fallback_ip` unless that is empty.
  virtual Result<> bind_host_port(const PublishedPort& port, const std::string& fallback_ip) = 0;
  virtual void release_host_port(const PublishedPort& port) = 0;
  virtual bool interface_exists(const std::string& name) = 0;
  // Returns the names of the host's interfaces that start with `prefix`.
  virtual Result<std::vector<std::string>> list_interfaces(const std::string& prefix) = 0;
  // Returns the subnets that the host has routes to, such as "192.168.1.0/24". New networks avoid them.
  virtual Result<std::vector<std::string>> host_routes() = 0;
  virtual bool has_ipv6() = 0;
  // Describes whatever may block container traffic on this node.
  virtual std::vector<std::string> warnings() = 0;
  // The state of the host's firewall. warnings() reports the same problems as text.
  virtual FirewallStatus firewall_status() = 0;
  // Waits until the host's firewall allows the interfaces and ports that exist now, or until that fails.
  // Requests such as swarm init and join call it before they respond.
  virtual Task<void> sync_firewall() = 0;
  // Returns the host's {interface, address} pairs for IPv4 and IPv6, without loopback and link-local
  // addresses.
  virtual Result<std::vector<std::pair<std::string, std::string>>> host_addresses() = 0;

  // Opens the VXLAN port in the host's firewall and drops packets to it from all other addresses.
  virtual Task<Result<>> set_vxlan_peers(VxlanPeers peers) = 0;
  // Returns true if the overlay already existed, for example from an earlier daemon process.
  virtual Task<Result<bool>> ensure_overlay(OverlayPlan plan) = 0;
  virtual Task<Result<>> remove_overlay(OverlayPlan plan) = 0;
  // From now on, traffic on the network's port is either encrypted or dropped. Fails if the kernel lacks
  // IPsec.
  virtual Task<Result<>> encrypt_overlay(OverlayEncryption encryption) = 0;
  virtual Task<Result<>> remove_encryption(uint16_t port) = 0;
  // Makes the sandbox's FDB and neighbor table equal to `peers`.
  virtual Task<Result<>> set_peers(std::string sandbox, std::vector<OverlayPeer> peers) = 0;
  // `tables` is keyed by namespace path. A namespace that was removed meanwhile is not an error.
  virtual Task<Result<>> set_vips(std::map<std::string, VipTable> tables) = 0;
  // Returns how many requests the namespace's servers have answered. The first call starts the counter. The
  // agent reports the count for autoscaling.
  virtual Task<Result<uint64_t>> count_requests(std::string ns_path) = 0;
  // Returns the addresses that refused a connection from this namespace in the last few seconds. The embedded
  // resolver uses them to filter DNS responses that have several addresses.
  virtual Task<std::set<std::string>> refusing_addresses(std::string ns_path) = 0;
  // Returns true if the mesh and its rules already existed and still serve the table of an earlier daemon
  // process.
  virtual Task<Result<bool>> ensure_mesh(MeshTable table) = 0;
  virtual Task<Result<>> set_mesh(MeshTable table) = 0;
  virtual Task<Result<>> remove_mesh() = 0;
  // Connects a container to the mesh sandbox.
  virtual Task<Result<>> attach_mesh(MeshAttachPlan plan) = 0;

  // serve_dns() serves DNS at 127.0.0.11:53 in a namespace. The handler maps a query packet to a response
  // packet that fits the transport.
  enum class DnsTransport { kUdp, kTcp };
  using DnsHandler = std::function<Task<std::string>(std::string query, DnsTransport transport)>;
  // kVisible also installs iptables rules for the resolver, for programs that rewrite Docker's rules.
  enum class DnsIptables { kNone, kVisible };
  virtual Task<Result<>> serve_dns(std::string ns_path, DnsHandler handler, DnsIptables iptables) = 0;
  virtual void stop_dns(const std::string& ns_path) = 0;
  struct DnsUpstream {
    std::string address;
    std::string ns_path;  // The namespace that sends the query; empty for the host's.
  };
  // Sends a query to the servers in turn and returns the first usable response.
  virtual Task<Result<std::string>> forward_dns(std::string query, std::vector<DnsUpstream> servers,
                                                DnsTransport transport) = 0;
};

}  // namespace panal
