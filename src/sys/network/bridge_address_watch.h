// Restores the gateway addresses of Panal's bridges when another program removes them. NetworkManager does so
// when its networking is turned off.
#pragma once
#include <map>

#include "io/async_mutex.h"
#include "sys/loop/async_fd.h"

namespace panal {

class BridgeAddressWatch {
 public:
  using Gateways = std::map<std::string, std::vector<std::string>>;  // In CIDR form, by bridge.

  BridgeAddressWatch(AsioLoop& loop, Scope& scope) : loop_(loop), scope_(scope) {}

  Result<> start();
  void stop();
  void add(const std::string& bridge, std::vector<std::string> gateways) {
    gateways_[bridge] = std::move(gateways);
  }
  // Waits for a running repair, which could otherwise change a new bridge with the same name.
  Task<void> remove(std::string bridge);

 private:
  Task<void> watch();

  AsioLoop& loop_;
  Scope& scope_;
  AsyncMutex repair_mutex_;
  Gateways gateways_;
  std::unique_ptr<AsyncFd> notifications_;
};

}  // namespace panal
