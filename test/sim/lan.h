// The simulated LAN that all machines share, and each process's view of its own host. Multicast follows the
// cuts of the SimNetwork, and datagrams are sometimes lost, duplicated or replayed much later.
#pragma once
#include "io/host_network.h"
#include "sim/network.h"

namespace panal::sim {

class SimSocket;

class SimLan {
 public:
  SimLan(SimNetwork& network, SimLoop& world, Random random)
      : network(network), world_(world), random_(random) {}

  SimNetwork& network;
  bool forwards_multicast = true;
  bool has_faults = false;
  uint64_t datagrams = 0;  // The number sent so far.

 private:
  friend class SimSocket;
  void send(int from, int to, uint16_t port, std::string_view payload);

  SimLoop& world_;
  Random random_;
  std::map<std::pair<int, uint16_t>, SimSocket*> sockets_;  // By node and port.
};

class SimHostNetwork final : public HostNetwork {
 public:
  SimHostNetwork(SimLan& lan, SimLoop& loop, int node) : lan_(lan), loop_(loop), node_(node) {}

  Result<std::vector<InterfaceAddress>> addresses() override;
  std::string source_address(const std::string&) override { return lan_.network.ip(node_); }
  void watch(std::function<void()> on_change) override { on_change_ = std::move(on_change); }
  Task<Result<std::vector<std::string>>> resolve(std::string name) override;
  Result<std::unique_ptr<MulticastSocket>> open_multicast(uint16_t port) override;

  // Delivers the kernel's notification about an address change.
  void notify();

 private:
  SimLan& lan_;
  SimLoop& loop_;
  const int node_;
  std::function<void()> on_change_;
};

}  // namespace panal::sim
