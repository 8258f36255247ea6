// A WireGuard device without endpoints, NAT or relays: two machines are connected exactly while each has the
// other's current key as a peer. This tests how keys are distributed and renewed; sim/paths tests the choice
// of paths. The device survives a crash of its process, but not a power loss.
#pragma once
#include "io/tunnel.h"
#include "sim/network.h"

namespace panal::sim {

class SimTunnel final : public Tunnel {
 public:
  SimTunnel(SimNetwork& network, SimLoop& loop, Entropy& entropy, int node)
      : network_(network), loop_(loop), entropy_(entropy), node_(node) {}

  Result<TunnelKeys> generate_keys() override;
  Result<std::string> public_key_of(const std::string& private_key) override;
  Task<Result<TunnelImplementation>> implementation() override { co_return TunnelImplementation::kKernel; }
  Task<Result<>> open(TunnelOptions options) override;
  Task<Result<>> close() override;
  Task<Result<>> update_peers(std::vector<TunnelPeer> changed, std::vector<std::string> removed) override;
  Task<Result<std::vector<TunnelPeerStatus>>> peers() override;
  Task<Result<>> send_keepalives(std::vector<std::string>) override { co_return Result<>{}; }
  Task<Result<>> set_forwarding(TunnelForwarding) override { co_return Result<>{}; }
  Task<Result<>> set_path_mtu(std::string, int) override { co_return Result<>{}; }
  Result<std::unique_ptr<DatagramSocket>> open_socket(uint16_t port) override;
  Task<Result<std::vector<std::optional<Duration>>>> echo(std::vector<EchoRequest> requests,
                                                          Duration timeout) override;

  // Makes every further change fail, because the process has crashed.
  void die() { dead_ = true; }

 private:
  Task<Result<>> call_kernel();

  SimNetwork& network_;
  SimLoop& loop_;
  Entropy& entropy_;
  const int node_;
  bool dead_ = false;
};

}  // namespace panal::sim
