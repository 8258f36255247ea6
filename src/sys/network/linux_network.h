// Implements KernelNetwork on Linux by delegating each call to the component that owns the affected state.
// All forwarding state is in the kernel, so traffic continues while the daemon is down, and the next daemon
// adopts it.
#pragma once
#include "sys/network/bridges.h"
#include "sys/network/dns_servers.h"
#include "sys/network/docker0_alias.h"
#include "sys/network/drift_monitor.h"
#include "sys/network/host_port_sockets.h"
#include "sys/network/interface_mtus.h"
#include "sys/network/linux_packet_filters.h"
#include "sys/network/path_prober.h"
#include "sys/network/underlays.h"

namespace panal {

class LinuxNetwork final : public KernelNetwork {
 public:
  LinuxNetwork(AsioLoop& loop, std::string namespaces_dir, FirewallOptions firewall_options = {});

  Task<Result<>> setup() override;
  // Stops all background work. The kernel's state remains.
  void stop();
  auto join() { return scope_.join(); }

  // ---- Namespaces and interfaces
  Task<Result<>> create_namespace(std::string path, std::optional<NamespaceOwner> owner) override;
  Task<Result<>> remove_namespace(std::string path) override;
  Task<Result<>> attach(AttachPlan plan) override;
  Task<Result<>> detach(std::string ns_path, std::string name) override;
  Task<Result<>> detach_all(std::string ns_path) override;
  Task<Result<>> set_gateways(std::string ns_path, std::string name,
                              std::vector<std::string> gateways) override;
  Task<Result<>> ensure_vlan(std::string name, std::string parent, int id) override;
  Task<Result<>> ensure_dummy(std::string name) override;
  Task<Result<std::vector<std::string>>> list_subinterfaces(std::string ns_path) override;

  // ---- The host
  bool interface_exists(const std::string& name) override;
  Result<std::vector<std::string>> list_interfaces(const std::string& prefix) override;
  Result<std::vector<std::string>> host_routes() override;
  Result<std::vector<std::pair<std::string, std::string>>> host_addresses() override;
  bool has_ipv6() override;
  std::vector<std::string> warnings() override;
  FirewallStatus firewall_status() override { return firewall_.status(); }
  Task<void> sync_firewall() override { return firewall_.sync(); }
  firewall::HostFirewall& host_firewall() { return firewall_; }
  PacketFilters& packet_filters() { return packet_filters_; }

  // ---- Bridges and published ports
  Task<Result<>> ensure_bridge(BridgePlan plan) override { return bridges_.ensure(std::move(plan)); }
  Task<Result<>> remove_bridge(std::string name) override { return bridges_.remove(std::move(name)); }
  Task<Result<>> release_bridge(std::string name) override { return bridges_.release(std::move(name)); }
  Result<std::vector<std::string>> bridge_addresses(const std::string& name) override {
    return read_bridge_addresses(name);
  }
  void alias_as_docker0(const std::string& bridge) override { docker0_.assign(bridge); }
  Task<Result<>> publish(std::vector<PublishedPort> ports) override {
    return host_rules_.publish(std::move(ports));
  }
  Task<Result<>> unpublish(std::vector<PublishedPort> ports) override {
    return host_rules_.unpublish(std::move(ports));
  }
  Result<> bind_host_port(const PublishedPort& port, const std::string& fallback_ip) override {
    return host_ports_.bind(port, fallback_ip);
  }
  void release_host_port(const PublishedPort& port) override { host_ports_.release(port); }

  // ---- Overlay networks
  Task<Result<bool>> ensure_overlay(OverlayPlan plan) override;
  Task<Result<>> remove_overlay(OverlayPlan plan) override { return overlays_.remove(std::move(plan)); }
  Task<Result<>> set_peers(std::string sandbox, std::vector<OverlayPeer> peers) override {
    return overlays_.set_peers(std::move(sandbox), std::move(peers));
  }
  Task<Result<>> set_vxlan_peers(VxlanPeers peers) override {
    return underlays_.set_vxlan_peers(std::move(peers));
  }
  Task<Result<>> encrypt_overlay(OverlayEncryption encryption) override {
    return underlays_.encrypt(std::move(encryption));
  }
  Task<Result<>> remove_encryption(uint16_t port) override { return underlays_.remove_encryption(port); }
  Task<Result<>> set_vips(std::map<std::string, VipTable> tables) override {
    return container_rules_.set_vips(std::move(tables));
  }
  Task<Result<uint64_t>> count_requests(std::string ns_path) override {
    return container_rules_.count_requests(std::move(ns_path));
  }
  Task<std::set<std::string>> refusing_addresses(std::string ns_path) override {
    return container_rules_.refusing_addresses(std::move(ns_path));
  }

  // ---- The routing mesh
  Task<Result<bool>> ensure_mesh(MeshTable table) override;
  Task<Result<>> set_mesh(MeshTable table) override;
  Task<Result<>> remove_mesh() override { return mesh_.remove(); }
  Task<Result<>> attach_mesh(MeshAttachPlan plan) override;

  // ---- Paths between nodes
  PathProber& path_prober() { return prober_; }
  InterfaceMtus& interface_mtus() { return interface_mtus_; }

  // ---- The WireGuard transport
  LinuxTunnel& tunnel() { return tunnel_; }

  // ---- DNS
  DnsServers& dns_servers() { return dns_servers_; }
  Task<Result<>> serve_dns(std::string ns_path, DnsHandler handler, DnsIptables iptables) override;
  void stop_dns(const std::string& ns_path) override { dns_servers_.stop(ns_path); }
  Task<Result<std::string>> forward_dns(std::string query, std::vector<DnsUpstream> servers,
                                        DnsTransport transport) override;

 private:
  AsioLoop& loop_;
  const std::string namespaces_dir_;
  CancelToken stop_;
  Scope scope_;
  firewall::HostFirewall firewall_;
  HostRules host_rules_{loop_, scope_, firewall_};
  LinuxPacketFilters packet_filters_{loop_, host_rules_};
  BridgeAddressWatch bridge_address_watch_{loop_, scope_};
  Bridges bridges_{loop_, host_rules_, firewall_, bridge_address_watch_};
  HostPorts host_ports_{loop_, scope_};
  Docker0Alias docker0_{loop_, scope_};
  OverlaySandboxes overlays_{loop_};
  RoutingMesh mesh_{loop_, scope_, host_rules_, firewall_, namespaces_dir_ + "/ingress"};
  TunnelSandbox tunnel_sandbox_{loop_, namespaces_dir_};
  LinuxTunnel tunnel_{loop_, scope_, firewall_, tunnel_sandbox_};
  Underlays underlays_{
      {loop_, namespaces_dir_, host_rules_, overlays_, mesh_, firewall_, tunnel_sandbox_, tunnel_}};
  LinuxPathProber prober_{loop_, host_rules_, namespaces_dir_};
  LinuxInterfaceMtus interface_mtus_{loop_};
  ContainerRules container_rules_{loop_, scope_};
  DnsServers dns_servers_{loop_, scope_, container_rules_, namespaces_dir_ + "/../dns-holder"};
  DriftMonitor drift_monitor_{{loop_, tunnel_, overlays_, underlays_, mesh_, container_rules_}};
};

}  // namespace panal
