// Protects VXLAN traffic in the way that its underlay needs: on the host with a filter and IPsec, and in the
// WireGuard tunnel with the tunnel's filter. Once the node has entered the tunnel, it has no VXLAN device on
// the host and cannot create one, until set_vxlan_peers() receives an empty list or a peer outside the
// tunnel.
#pragma once
#include "sys/network/linux_tunnel.h"
#include "sys/network/overlay_sandboxes.h"
#include "sys/network/routing_mesh.h"

namespace panal {

class Underlays {
 public:
  struct Deps {
    Loop& loop;
    const std::string& namespaces_dir;
    HostRules& host_rules;
    OverlaySandboxes& overlays;
    RoutingMesh& mesh;
    firewall::HostFirewall& firewall;
    TunnelSandbox& tunnel_sandbox;
    LinuxTunnel& tunnel;
  };
  explicit Underlays(Deps deps) : deps_(deps) {}

  // Readies the underlay for a VXLAN device with this local address. A tunnel address moves the node into the
  // tunnel. Any other address is an error while the node is in the tunnel.
  Task<Result<>> prepare(std::string local_address);
  // See KernelNetwork for these.
  Task<Result<>> set_vxlan_peers(VxlanPeers peers);
  Task<Result<>> encrypt(OverlayEncryption encryption);
  Task<Result<>> remove_encryption(uint16_t port);
  // Checks the IPsec state of one network per call, in turn. Returns true if it changed anything.
  Task<Result<bool>> repair_next_ipsec();

 private:
  Task<Result<>> enter_tunnel();
  // Each encrypted network has its own VXLAN port, which these also open and close in the host's firewall.
  Task<Result<>> add_ipsec(OverlayEncryption encryption);
  Task<Result<>> remove_ipsec(uint16_t port);

  const Deps deps_;
  bool is_in_tunnel_ = false;
  bool has_left_host_ = false;  // Whether the devices on the host were removed since the node entered.
  AsyncMutex ipsec_mutex_;
  std::map<uint16_t, OverlayEncryption> ipsec_networks_;  // By port.
  uint16_t last_checked_port_ = 0;
};

}  // namespace panal
