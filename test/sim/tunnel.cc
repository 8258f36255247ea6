#include "sim/tunnel.h"

#include <algorithm>

#include "network/tunnel_address.h"

namespace panal::sim {

static constexpr size_t kSimKeyBytes = 32;
static constexpr Duration kKernelCallTime = 1ms, kEchoTime = 2ms;

// Returns the machine that a packet to a tunnel or link address reaches, or -1.
static int find_receiver(const SimNetwork& network, int from, const std::string& address) {
  const auto link = link_index(address);
  const int to = network.node_in_tunnel(from, link ? tunnel_address(*link) : address);
  return to >= 0 && network.can_send(from, to) ? to : -1;
}

namespace {

class SimTunnelSocket final : public DatagramSocket {
 public:
  SimTunnelSocket(SimNetwork& network, SimLoop& loop, int node, uint16_t port)
      : network_(network), loop_(loop), node_(node), port_(port) {
    network_.tunnel_receivers[node_] = [this](Datagram datagram) {
      inbox_.push_back(std::move(datagram));
      changed_.notify(loop_);
    };
  }
  ~SimTunnelSocket() override { close(); }

  Result<> send(const HostPort& destination, std::string_view payload) override {
    const int to = closed_ ? -1 : find_receiver(network_, node_, destination.host);
    if (to < 0) return {};
    const uint32_t index = tunnel_index(network_.tunnels.at(node_).address).value_or(0);
    const std::string source = link_index(destination.host) ? link_address(index) : tunnel_address(index);
    loop_.call_after(network_.latency(), [&network = network_, to,
                                          datagram = Datagram{{source, port_}, std::string(payload)}] {
      if (const auto receiver = network.tunnel_receivers.find(to); receiver != network.tunnel_receivers.end())
        receiver->second(datagram);
    });
    return {};
  }

  Task<Result<Datagram>> receive() override {
    while (inbox_.empty() && !closed_) (void)co_await changed_.wait(loop_);
    if (closed_) co_return fail(Code::kCancelled, "the socket is closed");
    Datagram datagram = std::move(inbox_.front());
    inbox_.pop_front();
    co_return datagram;
  }

  void close() override {
    if (std::exchange(closed_, true)) return;
    network_.tunnel_receivers.erase(node_);
    changed_.notify(loop_);
  }

 private:
  SimNetwork& network_;
  SimLoop& loop_;
  const int node_;
  const uint16_t port_;
  std::deque<Datagram> inbox_;
  Event changed_;
  bool closed_ = false;
};

}  // namespace

Result<TunnelKeys> SimTunnel::generate_keys() {
  const std::string private_key = base64_encode(entropy_.bytes(kSimKeyBytes));
  TRY(std::string public_key, public_key_of(private_key));
  return TunnelKeys{private_key, std::move(public_key)};
}

Result<std::string> SimTunnel::public_key_of(const std::string& private_key) {
  auto bytes = base64_decode(private_key);
  if (!bytes || bytes->size() != kSimKeyBytes) return fail(Code::kInvalid, "invalid WireGuard key");
  std::ranges::reverse(*bytes);
  return base64_encode(*bytes);
}

Task<Result<>> SimTunnel::call_kernel() {
  co_await loop_.sleep(kKernelCallTime);
  if (dead_) co_return fail(Code::kCancelled, "the process is gone");
  co_return Result<>{};
}

Task<Result<>> SimTunnel::open(TunnelOptions options) {
  CO_TRYV(co_await call_kernel());
  CO_TRY(std::string public_key, public_key_of(options.private_key));
  SimNetwork::TunnelDevice& device = network_.tunnels[node_];
  device.public_key = std::move(public_key);
  device.address = std::move(options.address);
  network_.expire_stalled_later(node_);
  co_return Result<>{};
}

Task<Result<>> SimTunnel::close() {
  CO_TRYV(co_await call_kernel());
  network_.tunnels.erase(node_);
  network_.expire_stalled_later(node_);
  co_return Result<>{};
}

Task<Result<>> SimTunnel::update_peers(std::vector<TunnelPeer> changed, std::vector<std::string> removed) {
  CO_TRYV(co_await call_kernel());
  std::map<std::string, TunnelPeer>& peers = network_.tunnels.at(node_).peers;
  for (const std::string& key : removed) peers.erase(key);
  if (!removed.empty()) network_.expire_stalled_later(node_);

  for (TunnelPeer& peer : changed) {
    for (auto& [key, other] : peers)
      std::erase_if(other.allowed,
                    [&](const std::string& prefix) { return std::ranges::count(peer.allowed, prefix) > 0; });
    TunnelPeer& stored = peers[peer.public_key];
    if (peer.endpoint.empty()) peer.endpoint = stored.endpoint;
    stored = std::move(peer);
  }
  co_return Result<>{};
}

Task<Result<std::vector<TunnelPeerStatus>>> SimTunnel::peers() {
  CO_TRYV(co_await call_kernel());
  std::vector<TunnelPeerStatus> statuses;
  for (const auto& [key, peer] : network_.tunnels.at(node_).peers) {
    TunnelPeerStatus status{
        .public_key = key, .endpoint = peer.endpoint, .allowed = peer.allowed, .keepalive = peer.keepalive};
    for (const auto& [other, device] : network_.tunnels)
      if (device.public_key == key && find_receiver(network_, node_, device.address) == other) {
        status.handshake_age = 0s;
        status.endpoint = HostPort{network_.ip(other), kTunnelPort}.text();
      }
    statuses.push_back(std::move(status));
  }
  co_return statuses;
}

Result<std::unique_ptr<DatagramSocket>> SimTunnel::open_socket(uint16_t port) {
  return std::make_unique<SimTunnelSocket>(network_, loop_, node_, port);
}

Task<Result<std::vector<std::optional<Duration>>>> SimTunnel::echo(std::vector<EchoRequest> requests,
                                                                   Duration timeout) {
  std::vector<std::optional<Duration>> times;
  for (const EchoRequest& request : requests) {
    const int to = find_receiver(network_, node_, request.address);
    times.push_back(to >= 0 && !network_.is_cut(to, node_) ? std::optional(kEchoTime) : std::nullopt);
  }
  co_await loop_.sleep(std::ranges::count(times, std::optional<Duration>()) > 0 ? timeout : kEchoTime);
  co_return times;
}

}  // namespace panal::sim
