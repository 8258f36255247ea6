#include "sys/network/underlays.h"

#include <algorithm>

#include "model/private_swarm.h"
#include "network/tunnel_address.h"
#include "sys/ipsec/xfrm.h"

namespace panal {

// Switches the node to the WireGuard underlay by removing the VXLAN devices whose sockets are on the host.
Task<Result<>> Underlays::enter_tunnel() {
  is_in_tunnel_ = true;
  if (has_left_host_) co_return Result<>{};
  // The overlays and the routing mesh recreate missing devices, which would undo the removal below.
  co_await deps_.overlays.stop_repairing(Underlay::kHost);
  CO_TRYV(co_await deps_.mesh.stop_repairing(Underlay::kHost));
  auto work = [dir = deps_.namespaces_dir] { return remove_vxlan_devices(dir, Underlay::kHost); };
  CO_TRYV(co_await blocking(deps_.loop, work));
  has_left_host_ = true;
  co_return Result<>{};
}

Task<Result<>> Underlays::prepare(std::string local_address) {
  if (is_tunnel_address(local_address)) {
    CO_TRYV(co_await enter_tunnel());
    co_return co_await deps_.tunnel_sandbox.ensure();
  }
  if (is_in_tunnel_)
    co_return fail(Code::kUnavailable, "the swarm uses WireGuard, but this node has no tunnel address yet");
  co_return Result<>{};
}

Task<Result<>> Underlays::set_vxlan_peers(VxlanPeers peers) {
  // If all peers are in the tunnel, the host needs no VXLAN port, and an empty list closes it.
  if (!peers.addresses.empty() && std::ranges::all_of(peers.addresses, is_tunnel_address)) {
    CO_TRYV(co_await enter_tunnel());
    peers = {};
  } else {
    // The node uses the host as its underlay, so a later enter_tunnel() must remove the devices again.
    is_in_tunnel_ = false;
    has_left_host_ = false;
  }
  co_return co_await deps_.host_rules.set_vxlan_peers(std::move(peers));
}

Task<Result<>> Underlays::encrypt(OverlayEncryption encryption) {
  CO_TRYV(co_await prepare(encryption.self.address));
  if (!is_in_tunnel_) co_return co_await add_ipsec(std::move(encryption));
  // WireGuard encrypts the traffic, so the network's IPsec configuration on the host is obsolete. The result
  // is ignored, because the removal fails if the kernel has no IPsec.
  (void)co_await remove_ipsec(encryption.port);
  co_return co_await deps_.tunnel.restrict_network(std::move(encryption));
}

Task<Result<>> Underlays::remove_encryption(uint16_t port) {
  // The tunnel's filter keeps the port, and no longer permits any node on it. In the tunnel, encrypt() has
  // configured no IPsec, so nothing else is left.
  CO_TRYV(co_await deps_.tunnel.forget_network(port));
  if (is_in_tunnel_) co_return Result<>{};
  co_return co_await remove_ipsec(port);
}

Task<Result<>> Underlays::add_ipsec(OverlayEncryption encryption) {
  auto lock = co_await ipsec_mutex_.lock(deps_.loop);
  ipsec_networks_[encryption.port] = encryption;
  CO_TRYV(co_await blocking(deps_.loop, [encryption] { return ipsec::reconcile(encryption); }));
  if (!is_private_swarm_address(encryption.self.address)) deps_.firewall.add_encrypted_port(encryption.port);
  co_return Result<>{};
}

Task<Result<>> Underlays::remove_ipsec(uint16_t port) {
  auto lock = co_await ipsec_mutex_.lock(deps_.loop);
  ipsec_networks_.erase(port);
  deps_.firewall.remove_encrypted_port(port);
  co_return co_await blocking(deps_.loop, [port] { return ipsec::remove_all(port); });
}

Task<Result<bool>> Underlays::repair_next_ipsec() {
  auto lock = co_await ipsec_mutex_.lock(deps_.loop);
  auto next = ipsec_networks_.upper_bound(last_checked_port_);
  if (next == ipsec_networks_.end()) next = ipsec_networks_.begin();
  if (next == ipsec_networks_.end()) co_return false;
  last_checked_port_ = next->first;
  co_return co_await blocking(deps_.loop,
                              [encryption = next->second] { return ipsec::reconcile(encryption); });
}

}  // namespace panal
