// Controls a wireguard-go process through its Unix socket. The process detaches from the daemon, so it
// survives restarts and upgrades as conmon does. It exits when its device or socket is removed.
#pragma once
#include "sys/loop/asio_loop.h"
#include "sys/tunnel/wireguard_device.h"

namespace panal {

class WireguardGo final : public WireguardDevice {
 public:
  // `sandbox` is the path of the network namespace into which create() moves the device.
  WireguardGo(AsioLoop& loop, std::string sandbox);

  // Returns whether the program is installed.
  static bool is_available();

  Task<Result<>> create() override;
  Task<Result<>> remove() override;
  Task<Result<WireguardState>> read() override;
  Task<Result<>> set_private_key(std::string private_key) override;
  Task<Result<>> set_port(uint16_t port) override;
  Task<Result<>> edit_peers(TunnelPeerEdits edits) override;
  Fd watch_exit() override;

 private:
  Task<Result<>> start_process();
  Task<Result<>> wait_until_up();
  Task<Result<WireguardState>> exchange(std::string request);
  Task<Result<>> change(Result<std::string> request);

  AsioLoop& loop_;
  const std::string sandbox_;
  const std::string host_name_;  // The device's name until it is in the sandbox.
  const std::string socket_path_;
};

}  // namespace panal
