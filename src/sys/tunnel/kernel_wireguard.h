// Controls a device of the kernel's WireGuard module through generic netlink (linux/wireguard.h).
#pragma once
#include "io/loop.h"
#include "sys/tunnel/wireguard_device.h"

namespace panal {

class KernelWireguard final : public WireguardDevice {
 public:
  // `sandbox` is the path of the network namespace that holds the device.
  KernelWireguard(Loop& loop, std::string sandbox) : loop_(loop), sandbox_(std::move(sandbox)) {}

  // Returns whether the kernel supports WireGuard. The check makes the kernel load the module if it has one.
  Task<bool> is_available();

  Task<Result<>> create() override;
  Task<Result<>> remove() override;
  Task<Result<WireguardState>> read() override;
  Task<Result<>> set_private_key(std::string private_key) override;
  Task<Result<>> set_port(uint16_t port) override;
  Task<Result<>> edit_peers(TunnelPeerEdits edits) override;

 private:
  Loop& loop_;
  const std::string sandbox_;
};

}  // namespace panal
