// Implements Tunnel with the kernel's WireGuard module, or else with wireguard-go. It remembers the device's
// whole configuration, so that it can restore a device that was removed or whose process has died. One mutex
// orders all changes of the device and of its filter.
#pragma once
#include "io/network_plans.h"
#include "sys/firewall/host_firewall.h"
#include "sys/loop/async_fd.h"
#include "sys/network/tunnel_filter.h"
#include "sys/network/tunnel_sandbox.h"
#include "sys/tunnel/echo_prober.h"
#include "sys/tunnel/kernel_wireguard.h"
#include "sys/tunnel/keys.h"
#include "sys/tunnel/wireguard_go.h"

namespace panal {

class LinuxTunnel final : public Tunnel {
 public:
  LinuxTunnel(AsioLoop& loop, Scope& scope, firewall::HostFirewall& firewall, TunnelSandbox& sandbox)
      : loop_(loop), scope_(scope), firewall_(firewall), sandbox_(sandbox) {}
  TunnelSandbox& sandbox() { return sandbox_; }

  Result<TunnelKeys> generate_keys() override { return generate_tunnel_keys(); }
  Result<std::string> public_key_of(const std::string& private_key) override {
    return derive_tunnel_public_key(private_key);
  }
  Task<Result<TunnelImplementation>> implementation() override;
  Task<Result<>> open(TunnelOptions options) override;
  Task<Result<>> close() override;
  Task<Result<>> update_peers(std::vector<TunnelPeer> changed, std::vector<std::string> removed) override;
  Task<Result<std::vector<TunnelPeerStatus>>> peers() override;
  Task<Result<>> send_keepalives(std::vector<std::string> public_keys) override;
  Task<Result<>> set_forwarding(TunnelForwarding forwarding) override;
  Task<Result<>> set_path_mtu(std::string address, int mtu) override;
  Result<std::unique_ptr<DatagramSocket>> open_socket(uint16_t port) override;
  Task<Result<EchoProber::RoundTrips>> echo(std::vector<EchoRequest> requests, Duration timeout) override;

  // Restricts an encrypted network to its own nodes. The tunnel need not be open yet.
  Task<Result<>> restrict_network(OverlayEncryption encryption);
  // Forgets the network's nodes. Its port stays in the filter, which then blocks it for all nodes.
  Task<Result<>> forget_network(uint16_t port);

  bool is_open() const { return options_.has_value(); }
  // Restores the device, its routes and the filter table, and returns true if one of them was missing. It
  // also applies pending changes of the filter, but does not notice peers or elements that another program
  // removed.
  Task<Result<bool>> repair();
  // Stops all background work. The device keeps working.
  void stop();
  // Called after open() has succeeded. It wakes the DriftMonitor, which then calls repair() periodically.
  std::function<void()> on_open;

 private:
  // The callers of these hold the mutex.
  enum class ExistingPeers { kAdopt, kReplace };
  Task<Result<>> restore(ExistingPeers existing_peers);
  Task<Result<>> replace_device();
  Task<Result<>> configure(WireguardState state);
  Task<Result<>> edit_peers(TunnelPeerEdits edits);

  Task<void> repair_after_exit(std::shared_ptr<AsyncFd> watch);
  void stop_watching();

  AsioLoop& loop_;
  Scope& scope_;
  firewall::HostFirewall& firewall_;
  TunnelSandbox& sandbox_;
  KernelWireguard kernel_{loop_, sandbox_.path()};
  WireguardGo wireguard_go_{loop_, sandbox_.path()};
  TunnelFilter filter_{loop_, sandbox_.path()};
  EchoProber prober_{loop_, scope_, sandbox_.path()};
  AsyncMutex mutex_;
  WireguardDevice* device_ = &kernel_;  // The implementation in use.
  std::shared_ptr<AsyncFd> exit_watch_;

  // The desired state.
  std::optional<TunnelOptions> options_;  // Set while the tunnel is open.
  TunnelPeerTable peers_;
  TunnelRoutes routes_;
  std::optional<TunnelForwarding> forwarding_;  // Unset to keep that of an earlier daemon process.
  bool is_configured_ = false;                  // Whether the device is known to have the desired state.
};

}  // namespace panal
