// What the kernel module and wireguard-go do differently: creating the device, and reading and writing its
// WireGuard configuration. An object has no state of its own, so it also controls a device that an earlier
// daemon process created.
#pragma once
#include "base/fd.h"
#include "network/tunnel_peers.h"

namespace panal {

// The device's name in the tunnel's sandbox.
constexpr const char* kTunnelInterface = "wg0";

struct WireguardState {
  uint16_t port = 0;  // 0 until the device is up or has been given one.
  std::vector<TunnelPeerStatus> peers;
};

class WireguardDevice {
 public:
  virtual ~WireguardDevice() = default;
  // Creates the device in the host's namespace, where its UDP socket stays, and moves it into the sandbox.
  virtual Task<Result<>> create() = 0;
  // Frees the UDP port before it returns. It also removes the remains of an interrupted create().
  virtual Task<Result<>> remove() = 0;

  virtual Task<Result<WireguardState>> read() = 0;
  // Sessions survive if the key is unchanged.
  virtual Task<Result<>> set_private_key(std::string private_key) = 0;
  virtual Task<Result<>> set_port(uint16_t port) = 0;
  virtual Task<Result<>> edit_peers(TunnelPeerEdits edits) = 0;
  // Returns a descriptor that becomes readable when the device's process exits, or an invalid one if there is
  // no process.
  virtual Fd watch_exit() { return {}; }
};

// Returns nullopt if `since_epoch` is 0, which is how both implementations report the lack of a handshake.
std::optional<Duration> handshake_age(Duration since_epoch, WallTime now);

// Moves the interface named `host_name` from the host's network namespace to the one at the path `sandbox`,
// and renames it to kTunnelInterface. This function and the next one block.
Result<> move_into_sandbox(const std::string& host_name, const std::string& sandbox);
// Removes the device from the host's namespace or from the sandbox, wherever it is.
Result<> remove_tunnel_interface(const std::string& host_name, const std::string& sandbox);

}  // namespace panal
