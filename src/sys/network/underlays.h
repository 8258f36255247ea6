// Protects VXLAN traffic in the way that its underlay needs: on the host with a filter and IPsec, and in the
// WireGuard tunnel with the tunnel's filter. Once the node has entered the tunnel, it has no VXLAN device on
// the host and cannot create one, until set_vxlan_peers() receives an empty list or a peer outside the
// tunnel.
//
// The underlay is the network that carries the VXLAN packets between nodes. A tunnel address is a node's
// address inside the WireGuard tunnel.
#pragma once
#include "sys/network/linux_tunnel.h"
#include "sys/network/overlay_ipsec.h"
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
    OverlayIpsec& ipsec;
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

 private:
  Task<Result<>> enter_tunnel();

  const Deps deps_;
  bool is_in_tunnel_ = false;
  bool has_left_host_ = false;  // Whether the devices on the host were removed since the node entered.
};

}  // namespace panal
