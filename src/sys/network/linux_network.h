// Implements KernelNetwork on Linux, with rtnetlink for links and neighbors, nftables for ports, virtual IPs
// and the mesh, and a DNS server in each namespace. All forwarding state is in the kernel, so traffic
// continues while the daemon is down, and the next daemon adopts the state.
#pragma once
#include <map>

#include "io/async_mutex.h"
#include "io/kernel_network.h"
#include "sys/firewall/options.h"
#include "sys/loop/async_fd.h"
#include "sys/network/docker0_alias.h"
#include "sys/network/host_ports.h"
#include "sys/nft/ruleset.h"

namespace panal {

namespace firewall {
class HostFirewall;
}

class LinuxNetwork final : public KernelNetwork {
 public:
  LinuxNetwork(AsioLoop& loop, std::string namespaces_dir, FirewallOptions firewall = {});
  ~LinuxNetwork() override;

  Task<Result<>> setup() override;
  Task<Result<>> create_namespace(std::string path, std::optional<NamespaceOwner> owner) override;
  Task<Result<>> remove_namespace(std::string path) override;
  Task<Result<>> ensure_bridge(BridgePlan plan) override;
  Task<Result<>> remove_bridge(std::string name) override;
  Task<Result<>> release_bridge(std::string name) override;
  void alias_as_docker0(const std::string& bridge) override { docker0_.assign(bridge); }
  Result<std::vector<std::string>> bridge_addresses(const std::string& name) override;
  Task<Result<>> ensure_vlan(std::string name, std::string parent, int id) override;
  Task<Result<>> ensure_dummy(std::string name) override;
  Task<Result<>> attach(AttachPlan plan) override;
  Task<Result<>> detach(std::string ns_path, std::string name) override;
  Task<Result<std::vector<std::string>>> list_subinterfaces(std::string ns_path) override;
  Task<Result<>> set_gateways(std::string ns_path, std::string name,
                              std::vector<std::string> gateways) override;
  Task<Result<>> publish(std::vector<PublishedPort> ports) override;
  Task<Result<>> unpublish(std::vector<PublishedPort> ports) override;
  Result<> bind_host_port(const PublishedPort& port) override { return host_ports_.bind(port); }
  void release_host_port(const PublishedPort& port) override { host_ports_.release(port); }
  bool interface_exists(const std::string& name) override;
  Result<std::vector<std::string>> list_interfaces(const std::string& prefix) override;
  Task<Result<>> remove_interface(std::string name) override;
  Result<std::vector<std::string>> host_routes() override;
  bool has_ipv6() override;
  std::vector<std::string> warnings() override;
  FirewallStatus firewall_status() override;
  Task<void> sync_firewall() override;
  /// Opens the TCP ports on which this node serves the swarm, and closes the previous ones.
  void set_swarm_ports(std::set<uint16_t> ports);
  Task<Result<>> set_vxlan_peers(VxlanPeers peers) override;
  Result<std::vector<std::pair<std::string, std::string>>> host_addresses() override;
  Task<Result<bool>> ensure_overlay(OverlayPlan plan) override;
  Task<Result<>> remove_overlay(OverlayPlan plan) override;
  Task<Result<>> encrypt_overlay(OverlayEncryption encryption) override;
  Task<Result<>> remove_encryption(uint16_t port) override;
  Task<Result<>> set_peers(std::string sandbox, std::vector<OverlayPeer> peers) override;
  Task<Result<>> set_vips(std::map<std::string, VipTable> tables) override;
  Task<Result<uint64_t>> count_requests(std::string ns_path) override;
  Task<std::set<std::string>> refusing_addresses(std::string ns_path) override;
  Task<Result<bool>> ensure_mesh(MeshTable table) override;
  Task<Result<>> set_mesh(MeshTable table) override;
  Task<Result<>> remove_mesh() override;
  Task<Result<std::set<std::string>>> recent_destinations() override;
  Task<Result<std::set<std::string>>> probe_neighbors(std::vector<std::string> nodes,
                                                      Duration timeout) override;
  Task<Result<>> stop_answering_probes() override;
  Task<Result<>> attach_mesh(std::string ns_path, std::string host_name, std::string name,
                             std::string address) override;
  Task<Result<>> serve_dns(std::string ns_path, DnsHandler handler, DnsIptables iptables) override;
  void stop_dns(const std::string& ns_path) override;
  Task<Result<std::string>> forward_dns(std::string query, std::vector<DnsUpstream> servers,
                                        DnsTransport transport) override;

  void stop();
  auto join() { return scope_.join(); }

 private:
  struct DnsServer;
  Task<void> dns_udp(std::shared_ptr<DnsServer> server);
  Task<void> dns_tcp(std::shared_ptr<DnsServer> server);
  Task<void> dns_respond(std::shared_ptr<DnsServer> server, std::string query, std::string peer);
  Task<void> dns_connection(std::shared_ptr<DnsServer> server, Fd fd);

  // An element of the table "inet engine" is named by its set and key, and maps to its data.
  using ElementName = std::pair<std::string, std::string>;
  using Elements = std::map<ElementName, std::string>;
  static Elements elements_of(const BridgePlan& plan);
  static Elements elements_of(const std::vector<PublishedPort>& ports);
  Task<Result<>> change_elements(Elements add, std::vector<ElementName> remove);
  Task<Result<>> remove_bridge_rules(std::string name);
  Task<Result<>> load_engine_rules();
  /// Returns false if the kernel cannot filter in bridges.
  Task<bool> ensure_isolation_rules();
  Task<Result<>> repair_node();

  // Watches the tables of one namespace and restores them when another program changes them.
  struct RulesWatch;
  using Repair = std::function<Task<Result<>>()>;
  Task<Result<std::shared_ptr<RulesWatch>>> watch_rules(std::string ns_path, std::set<nft::TableName> tables,
                                                        Repair repair);
  Task<void> watch_loop(std::shared_ptr<RulesWatch> watch);
  // Loads a ruleset. The watch of that namespace ignores the resulting notifications.
  Task<Result<>> run_nft(std::string ns_path, std::string text);
  Task<Result<>> load_mesh_rules(MeshTable table);
  Task<Result<>> repair_mesh_rules();

  // Periodically checks the state for which there are no notifications: interfaces, neighbors, routes and the
  // rules in containers. Each repair method returns whether it changed anything.
  Task<void> check_loop();
  Task<Result<bool>> repair_overlay(std::string sandbox);
  Task<Result<bool>> repair_mesh_links();
  Task<Result<bool>> repair_encryption();  // Checks one network per call.
  Task<Result<bool>> repair_namespace_rules(std::string ns_path);
  Task<Result<>> set_vips_in(std::string ns_path, VipTable table);

  AsioLoop& loop_;
  std::string dir_;
  // The table that each namespace was last programmed with. A new namespace at the same path starts empty.
  std::map<std::string, std::shared_ptr<std::optional<VipTable>>> vips_;
  struct DnsPorts {
    uint16_t udp = 0, tcp = 0;  // The targets of the redirect; 0 if the server uses port 53.
  };
  struct NamespaceRules {
    DnsPorts dns;
    uint32_t generation = 0;  // The ruleset's generation when the rules were last correct.
  };
  std::map<std::string, NamespaceRules> rules_;            // By namespace.
  std::map<std::string, OverlayPlan> overlays_;            // By sandbox.
  std::map<std::string, std::vector<OverlayPeer>> peers_;  // By sandbox, as programmed.
  std::map<uint16_t, OverlayEncryption> encrypted_;        // By port.
  uint16_t last_checked_port_ = 0;
  AsyncMutex links_mutex_;  // Guards the six fields above and their kernel state.
  AsyncMutex rules_mutex_;  // Guards the host's and the mesh's rules and the fields below.
  Elements elements_;       // The desired elements of the table "inet engine".
  MeshTable mesh_;
  bool mesh_is_set_ = false;          // Whether the kernel has mesh_.
  std::shared_ptr<Fd> probe_socket_;  // Opened by the first probe.
  std::shared_ptr<RulesWatch> node_watch_, mesh_watch_;
  std::optional<VxlanPeers> vxlan_peers_;  // As programmed.
  bool stopped_ = false;
  Event state_changed_;                                                 // Wakes check_loop().
  std::map<std::string, std::vector<std::shared_ptr<DnsServer>>> dns_;  // By namespace.
  Scope scope_;
  HostPorts host_ports_{loop_, scope_};
  Docker0Alias docker0_{loop_, scope_};
  std::unique_ptr<firewall::HostFirewall> firewall_;
};

}  // namespace panal
