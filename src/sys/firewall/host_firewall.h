// Lets Panal's traffic through the host's firewall, and enables IP forwarding without making the host a
// router. A drop in any chain is final, so an accept in Panal's own nftables tables would not be enough.
//
// Callers declare interfaces and ports, and two coroutines reconcile iptables and firewalld with them, also
// whenever another program has changed its rules. The rules stay when the daemon stops.
#pragma once
#include <map>

#include "io/kernel_network.h"
#include "sys/firewall/filter_plan.h"
#include "sys/firewall/firewalld.h"
#include "sys/firewall/options.h"
#include "sys/firewall/other_bridges.h"
#include "sys/firewall/state.h"

namespace panal::firewall {

class HostFirewall {
 public:
  HostFirewall(AsioLoop& loop, Scope& scope, std::string exec_root, FirewallOptions options);

  Result<> start();
  void stop();

  // kShared: the bridge may carry the host's own traffic, so it keeps its firewalld zone.
  enum class Ownership { kOwn, kShared };
  void add_interface(const std::string& name, Ownership ownership);
  void remove_interface(const std::string& name);
  // These open the swarm's own ports for incoming traffic: RPC, LAN discovery, VXLAN and WireGuard. They are
  // not for the published ports of containers.
  void set_tcp_ports(std::set<uint16_t> ports);
  void set_discovery_ports(std::set<uint16_t> udp_ports);
  void set_vxlan_port(uint16_t port);
  void set_tunnel_port(uint16_t port);
  // Opens the TCP port of the web UI, or none for 0.
  void set_web_port(uint16_t port);
  // Opens the VXLAN port of an encrypted overlay network. ESP is accepted while there is any such port.
  void add_encrypted_port(uint16_t port);
  void remove_encrypted_port(uint16_t port);
  void set_vrrp(bool is_accepted);
  void require_forwarding(IpVersion version);
  // Waits until everything declared so far has been applied or has failed, but for at most 30 seconds.
  Task<void> sync();

  // Makes both reconcilers run again. Call it when another program has changed its rules.
  void recheck();
  FirewallStatus status() const;

 private:
  // iptables and firewalld have separate reconcilers, because firewalld's commands take seconds, and its
  // reload flushes iptables meanwhile.
  struct Reconciler {
    uint64_t reconciled = 0;  // the number of declarations that it has handled
    bool needs_recheck = false;
    FirewallStatus status;
  };

  void declare();
  bool is_idle(const Reconciler& reconciler) const;
  Task<void> run_iptables();
  Task<void> run_firewalld();
  // Reconciles iptables and IP forwarding for both IP versions, and adds other programs' nftables chains that
  // may drop container traffic to `status`. Returns false if a step failed.
  Task<bool> reconcile_filters(FirewallStatus& status);
  Task<Result<>> reconcile_version(IpVersion version, FirewallStatus& status);
  Task<Result<>> reconcile_firewalld(FirewallStatus& status);
  Task<Result<>> save();
  Task<void> release_forwarding_on_write(IpVersion version);
  bool manages(IpVersion version) const;
  FilterSpec filter_spec(IpVersion version) const;
  void publish(Reconciler& reconciler, uint64_t declared, FirewallStatus status);

  AsioLoop& loop_;
  Scope& scope_;
  std::string exec_root_;
  FirewallOptions options_;
  FirewallState state_, saved_;
  std::set<uint16_t> tcp_ports_, discovery_ports_;  // not stored: nothing listens on them without the daemon
  uint16_t web_port_ = 0;                           // not stored either
  std::set<IpVersion> forwarding_required_, forwarding_checked_;
  std::map<IpVersion, std::shared_ptr<AsyncFd>> forwarding_watches_;
  Firewalld firewalld_{loop_};
  OtherBridges other_bridges_{loop_, scope_, [this] { recheck(); }};
  Reconciler iptables_reconciler_, firewalld_reconciler_;
  uint64_t declared_ = 0;  // the number of declarations
  CancelToken stop_;
  Event wake_, progress_;
};

}  // namespace panal::firewall
