// Owns the IPsec state of encrypted overlay networks, each of which has its own VXLAN port, and opens those
// ports in the host's firewall.
#pragma once
#include <map>

#include "io/async_mutex.h"
#include "sys/firewall/host_firewall.h"

namespace panal {

class OverlayIpsec {
 public:
  OverlayIpsec(Loop& loop, firewall::HostFirewall& firewall) : loop_(loop), firewall_(firewall) {}

  Task<Result<>> encrypt(OverlayEncryption encryption);
  Task<Result<>> remove(uint16_t port);
  // Checks one network per call, in turn. Returns true if it changed anything.
  Task<Result<bool>> repair_next();

 private:
  Loop& loop_;
  firewall::HostFirewall& firewall_;
  AsyncMutex mutex_;
  std::map<uint16_t, OverlayEncryption> encrypted_;  // By port.
  uint16_t last_checked_port_ = 0;
};

}  // namespace panal
