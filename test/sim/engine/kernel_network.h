// Simulates the kernel's side of IPv4 bridge networks: namespaces, veth pairs and port rules. It reports an
// address, a MAC address or a host port that has two holders. Swarm networking is not simulated.
#pragma once
#include "sim/engine/storage.h"

namespace panal::engine_sim {

class SimKernelNetwork final : public KernelNetwork {
 public:
  using Names = std::vector<std::string>;

  SimKernelNetwork(Machine& machine, IoGate& io) : machine_(machine), io_(io) {}

  Task<Result<>> create_namespace(std::string path, std::optional<NamespaceOwner>) override;
  Task<Result<>> remove_namespace(std::string path) override;
  Task<Result<>> ensure_bridge(BridgePlan plan) override;
  Result<Names> bridge_addresses(const std::string& name) override;
  Task<Result<>> attach(AttachPlan plan) override;
  Task<Result<>> detach(std::string ns_path, std::string name) override;
  Task<Result<>> detach_all(std::string ns_path) override;
  bool interface_exists(const std::string& name) override;
  Result<Names> list_interfaces(const std::string& prefix) override;
  Task<Result<>> publish(std::vector<PublishedPort> ports) override;
  Task<Result<>> unpublish(std::vector<PublishedPort> ports) override;
  // A host process has the port now and then.
  Result<> bind_host_port(const PublishedPort& port, const std::string&) override {
    return io_.call("bind port", std::to_string(port.host_port), IoGate::Kind::kAcquire);
  }

  // These succeed without any effect.
  Task<Result<>> setup() override { co_return Result<>{}; }
  void alias_as_docker0(const std::string&) override {}
  Task<Result<Names>> list_subinterfaces(std::string) override { co_return Names{}; }
  Task<Result<>> set_gateways(std::string, std::string, Names) override { co_return Result<>{}; }
  void release_host_port(const PublishedPort&) override {}
  Result<Names> host_routes() override { return Names{}; }
  bool has_ipv6() override { return false; }
  Names warnings() override { return {}; }
  FirewallStatus firewall_status() override { return {}; }
  Task<void> sync_firewall() override { co_return; }
  Result<std::vector<std::pair<std::string, std::string>>> host_addresses() override { return {}; }
  Task<Result<>> serve_dns(std::string, DnsHandler, DnsIptables) override { co_return Result<>{}; }
  void stop_dns(const std::string&) override {}
  Task<std::set<std::string>> refusing_addresses(std::string) override { co_return std::set<std::string>{}; }

  Task<Result<>> remove_bridge(std::string) override { return not_simulated(); }
  Task<Result<>> release_bridge(std::string) override { return not_simulated(); }
  Task<Result<>> ensure_vlan(std::string, std::string, int) override { return not_simulated(); }
  Task<Result<>> ensure_dummy(std::string) override { return not_simulated(); }
  Task<Result<>> set_vxlan_peers(VxlanPeers) override { return not_simulated(); }
  Task<Result<bool>> ensure_overlay(OverlayPlan) override { return not_simulated<bool>(); }
  Task<Result<>> remove_overlay(OverlayPlan) override { return not_simulated(); }
  Task<Result<>> encrypt_overlay(OverlayEncryption) override { return not_simulated(); }
  Task<Result<>> remove_encryption(uint16_t) override { return not_simulated(); }
  Task<Result<>> set_peers(std::string, std::vector<OverlayPeer>) override { return not_simulated(); }
  Task<Result<>> set_vips(std::map<std::string, VipTable>) override { return not_simulated(); }
  Task<Result<uint64_t>> count_requests(std::string) override { return not_simulated<uint64_t>(); }
  Task<Result<bool>> ensure_mesh(MeshTable) override { return not_simulated<bool>(); }
  Task<Result<>> set_mesh(MeshTable) override { return not_simulated(); }
  Task<Result<>> remove_mesh() override { return not_simulated(); }
  Task<Result<>> attach_mesh(MeshAttachPlan) override { return not_simulated(); }
  Task<Result<std::string>> forward_dns(std::string, std::vector<DnsUpstream>, DnsTransport) override {
    return not_simulated<std::string>();
  }

 private:
  Machine& machine_;
  IoGate& io_;
};

}  // namespace panal::engine_sim
