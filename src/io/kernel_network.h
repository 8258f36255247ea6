// The kernel's network as the engine and the node use it. Every call is idempotent: it makes things so.
// Addresses are text ("10.0.1.2", "172.17.0.1/16"); MACs "02:42:0a:00:01:02". Implemented by sys/netlink +
// sys/nft.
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
  std::vector<std::string> managed;  // where the daemon keeps rules: iptables-nft, iptables-legacy, firewalld
  struct Problem {
    std::string description;
    std::string fix;  // shell commands; empty if there are none
    bool operator==(const Problem&) const = default;
  };
  std::vector<Problem> problems;
};

/// The user namespace that a container's network belongs to: a new one with these ids, or the one of another
/// container, by its file.
struct NamespaceOwner {
  IdMap ids;
  std::string joined_path;
};
inline std::string user_namespace_of(const std::string& net_path) { return net_path + ".user"; }

class KernelNetwork {
 public:
  virtual ~KernelNetwork() = default;
  /// Loads the node's static rules; clears what an earlier life left that no longer belongs.
  virtual Task<Result<>> setup() = 0;
  /// With an owner also the user namespace it belongs to, at user_namespace_of(path).
  virtual Task<Result<>> create_namespace(std::string path, std::optional<NamespaceOwner> owner) = 0;
  virtual Task<Result<>> remove_namespace(std::string path) = 0;
  virtual Task<Result<>> ensure_bridge(BridgePlan plan) = 0;
  virtual Task<Result<>> remove_bridge(std::string name) = 0;
  /// A bridge that is somebody else's stays, without what ensure_bridge() made of it; its addresses stay,
  /// too.
  virtual Task<Result<>> release_bridge(std::string name) = 0;
  /// Gives the bridge the alternative name docker0 for as long as Docker is not installed and the name is
  /// free. An empty name removes the alternative name.
  virtual void alias_as_docker0(const std::string& bridge) = 0;
  /// CIDR, of both families; none where there is no such interface. Fails when it is no bridge.
  virtual Result<std::vector<std::string>> bridge_addresses(const std::string& name) = 0;
  /// Make the interface that containers are to share, unless it is there: a VLAN on another one, or one that
  /// leads nowhere.
  virtual Task<Result<>> ensure_vlan(std::string name, std::string parent, int id) = 0;
  virtual Task<Result<>> ensure_dummy(std::string name) = 0;
  virtual Task<Result<>> attach(AttachPlan plan) = 0;
  virtual Task<Result<>> detach(std::string ns_path, std::string name) = 0;
  /// Names of the interfaces in a namespace that share one of the host's.
  virtual Task<Result<std::vector<std::string>>> list_subinterfaces(std::string ns_path) = 0;
  /// Default routes over an interface that is there, one for each family among `gateways`. A gateway of
  /// nothing but zeros: straight over the interface.
  virtual Task<Result<>> set_gateways(std::string ns_path, std::string name,
                                      std::vector<std::string> gateways) = 0;
  virtual Task<Result<>> publish(std::vector<PublishedPort> ports) = 0;
  virtual Task<Result<>> unpublish(std::vector<PublishedPort> ports) = 0;
  /// Binds the port on the host, so that no program of the host believes to serve what never reaches it. The
  /// socket ends with the daemon and is never inherited. Fails when a program of the host has the port. What
  /// comes to it on an IPv6 address is relayed: rules reach neither [::1] nor a container without IPv6.
  virtual Result<> bind_host_port(const PublishedPort& port) = 0;
  virtual void release_host_port(const PublishedPort& port) = 0;
  /// Networks the host routes to ("192.168.1.0/24"), to keep new pools clear of.
  virtual bool interface_exists(const std::string& name) = 0;
  /// Names of the host's interfaces that begin so.
  virtual Result<std::vector<std::string>> list_interfaces(const std::string& prefix) = 0;
  virtual Task<Result<>> remove_interface(std::string name) = 0;
  virtual Result<std::vector<std::string>> host_routes() = 0;
  virtual bool has_ipv6() = 0;
  /// What stands in the way of containers' traffic on this node, in sentences.
  virtual std::vector<std::string> warnings() = 0;
  /// The state of the host's firewall. warnings() reports the same problems as text.
  virtual FirewallStatus firewall_status() = 0;
  /// Waits until the host's firewall allows the interfaces and ports that exist now, or until that fails.
  virtual Task<void> sync_firewall() = 0;
  /// {interface, address} of the host, IPv4 and IPv6; loopback and link-local ones left out.
  virtual Result<std::vector<std::pair<std::string, std::string>>> host_addresses() = 0;

  /// Opens the VXLAN port in the host's firewall and drops packets to it from all other addresses.
  virtual Task<Result<>> set_vxlan_peers(VxlanPeers peers) = 0;
  /// True: it was there, as an earlier life of the daemon left it.
  virtual Task<Result<bool>> ensure_overlay(OverlayPlan plan) = 0;
  virtual Task<Result<>> remove_overlay(OverlayPlan plan) = 0;
  /// What comes to and leaves for the network's port is encrypted from now on, or dropped. Fails where the
  /// kernel cannot.
  virtual Task<Result<>> encrypt_overlay(OverlayEncryption encryption) = 0;
  virtual Task<Result<>> remove_encryption(uint16_t port) = 0;
  /// Makes the sandbox's FDB and neighbours equal to `peers`.
  virtual Task<Result<>> set_peers(std::string sandbox, std::vector<OverlayPeer> peers) = 0;
  /// By namespace. One that is gone meanwhile is no error.
  virtual Task<Result<>> set_vips(std::map<std::string, VipTable> tables) = 0;
  /// How many requests programs in there have answered since the first call, which makes the kernel count.
  virtual Task<Result<uint64_t>> count_requests(std::string ns_path) = 0;
  /// Addresses that have refused a connection of this container within the last seconds.
  virtual Task<std::set<std::string>> refusing_addresses(std::string ns_path) = 0;
  /// True: it was there with its rules, and serves what an earlier life of the daemon told it.
  virtual Task<Result<bool>> ensure_mesh(MeshTable table) = 0;
  virtual Task<Result<>> set_mesh(MeshTable table) = 0;
  virtual Task<Result<>> remove_mesh() = 0;
  /// Where packets of the cluster's networks have gone within the last minute: addresses of nodes.
  virtual Task<Result<std::set<std::string>>> recent_destinations() = 0;
  /// Asks nodes of the mesh, by their addresses there, over the way that data takes. Their kernels answer,
  /// whether a daemon runs there or not. Waits so long; who has answered meanwhile?
  virtual Task<Result<std::set<std::string>>> probe_neighbors(std::vector<std::string> nodes,
                                                              Duration timeout) = 0;
  /// Does not answer its neighbours any more: they send no new connections, and those that are there go on.
  virtual Task<Result<>> stop_answering_probes() = 0;
  /// Adds the container's leg into the mesh sandbox.
  virtual Task<Result<>> attach_mesh(std::string ns_path, std::string host_name, std::string name,
                                     std::string address) = 0;

  /// Serves DNS at 127.0.0.11:53 inside a namespace: `answer(query packet)` -> reply packet, as long as its
  /// way allows.
  enum class DnsTransport { kUdp, kTcp };
  using DnsHandler = std::function<Task<std::string>(std::string query, DnsTransport transport)>;
  /// kVisible also installs iptables rules for the resolver, for programs that rewrite Docker's rules.
  enum class DnsIptables { kNone, kVisible };
  virtual Task<Result<>> serve_dns(std::string ns_path, DnsHandler handler, DnsIptables iptables) = 0;
  virtual void stop_dns(const std::string& ns_path) = 0;
  struct DnsUpstream {
    std::string address;
    std::string ns_path;  // the namespace that sends the query; empty: the host's
  };
  /// Sends a query to the servers in turn and returns the first usable response.
  virtual Task<Result<std::string>> forward_dns(std::string query, std::vector<DnsUpstream> servers,
                                                DnsTransport transport) = 0;
};

}  // namespace panal
