// One daemon process in the path simulator: the real TunnelPaths, and the Tunnel through which it configures
// its host's Device. After kill(), its calls have no effect, so that it can wind down like a crashed process.
#pragma once
#include "agent/tunnel_paths.h"
#include "sim/paths/device.h"

namespace panal::path_sim {

class Daemon final : private Tunnel {
 public:
  Daemon(Loop& loop, Device& device, sim::Random random);

  void start(wireguard::Topology topology, TunnelPaths::Endpoints saved);
  void kill();
  bool has_exited() const { return is_killed_ && scope_.size() == 0; }
  TunnelPaths& paths() { return paths_; }
  // The next `count` updates of the device fail after half of their work.
  void fail_updates(int count) { failing_updates_ = count; }

 private:
  Task<void> run_start(wireguard::Topology topology, TunnelPaths::Endpoints saved);
  Task<void> run_stop();

  Task<Result<>> update_peers(std::vector<TunnelPeer> changed, std::vector<std::string> removed) override;
  Task<Result<std::vector<TunnelPeerStatus>>> peers() override;
  Task<Result<>> send_keepalives(std::vector<std::string> public_keys) override;
  Task<Result<>> set_forwarding(TunnelForwarding forwarding) override;
  Result<std::unique_ptr<DatagramSocket>> open_socket(uint16_t port) override;
  Task<Result<std::vector<std::optional<Duration>>>> echo(std::vector<EchoRequest> requests,
                                                          Duration timeout) override;

  // TunnelPaths calls none of these.
  Result<TunnelKeys> generate_keys() override { std::abort(); }
  Result<std::string> public_key_of(const std::string&) override { std::abort(); }
  Task<Result<TunnelImplementation>> implementation() override { std::abort(); }
  Task<Result<>> open(TunnelOptions) override { std::abort(); }
  Task<Result<>> close() override { std::abort(); }
  Task<Result<>> set_path_mtu(std::string, int) override { std::abort(); }

  class Socket;
  Loop& loop_;
  Device& device_;
  sim::Random random_;
  bool is_starting_ = false;
  bool is_killed_ = false;
  int failing_updates_ = 0;
  TunnelPaths paths_;
  Scope scope_;
};

}  // namespace panal::path_sim
