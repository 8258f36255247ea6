#include "sim/paths/daemon.h"

#include <deque>

namespace panal::path_sim {

class Daemon::Socket final : public DatagramSocket {
 public:
  Socket(Daemon& daemon, uint16_t port) : daemon_(daemon) {
    if (daemon.is_killed_) return;
    daemon.device_.on_datagram = [this, port](const Packet& packet) {
      queue_.push_back({{format_ip4(packet.source), port}, packet.payload});
      readable_.notify(daemon_.loop_);
    };
  }

  Result<> send(const HostPort& destination, std::string_view payload) override {
    if (!daemon_.is_killed_)
      daemon_.device_.send_datagram(*parse_ip4(destination.host), std::string(payload));
    return {};
  }

  Task<Result<Datagram>> receive() override {
    while (queue_.empty() && !is_closed_) (void)co_await readable_.wait(daemon_.loop_);
    if (is_closed_) co_return fail(Code::kCancelled, "the socket is closed");
    Datagram datagram = std::move(queue_.front());
    queue_.pop_front();
    co_return datagram;
  }

  void close() override {
    is_closed_ = true;
    readable_.notify(daemon_.loop_);
  }

 private:
  Daemon& daemon_;
  std::deque<Datagram> queue_;
  Event readable_;
  bool is_closed_ = false;
};

namespace {

struct EchoAwaiter {
  Device& device;
  Ip4 destination;
  Duration timeout;
  std::optional<Duration> rtt;

  bool await_ready() const { return false; }
  void await_suspend(std::coroutine_handle<> handle) {
    device.echo(destination, timeout, [this, handle](std::optional<Duration> result) {
      rtt = result;
      handle.resume();
    });
  }
  std::optional<Duration> await_resume() const { return rtt; }
};

}  // namespace

Daemon::Daemon(Loop& loop, Device& device, sim::Random random)
    : loop_(loop), device_(device), random_(random), paths_(loop, *this, random_.next()) {}

void Daemon::start(wireguard::Topology topology, TunnelPaths::Endpoints saved) {
  scope_.spawn(run_start(std::move(topology), std::move(saved)));
}

Task<void> Daemon::run_start(wireguard::Topology topology, TunnelPaths::Endpoints saved) {
  is_starting_ = true;
  const Result<> started = co_await paths_.start(std::move(topology), std::move(saved));
  CHECK(started.has_value());
  is_starting_ = false;
}

void Daemon::kill() {
  is_killed_ = true;
  device_.on_datagram = nullptr;
  scope_.spawn(run_stop());
}

Task<void> Daemon::run_stop() {
  while (is_starting_) co_await loop_.sleep(1ms);
  co_await paths_.stop();
}

Task<Result<>> Daemon::update_peers(std::vector<TunnelPeer> changed, std::vector<std::string> removed) {
  co_await loop_.sleep(random_.between(100us, 5ms));
  if (is_killed_) co_return Result<>{};
  const bool fails = failing_updates_ > 0;
  if (fails) {
    --failing_updates_;
    changed.resize(changed.size() / 2);
  }
  device_.update_peers(changed, removed);
  if (fails) co_return fail(Code::kInternal, "simulated failure");
  co_return Result<>{};
}

Task<Result<std::vector<TunnelPeerStatus>>> Daemon::peers() {
  std::vector<TunnelPeerStatus> peers = device_.peers();
  co_await loop_.sleep(random_.between(100us, 5ms));
  co_return peers;
}

Task<Result<>> Daemon::send_keepalives(std::vector<std::string> public_keys) {
  if (!is_killed_)
    for (const std::string& key : public_keys) device_.send_keepalive(key);
  co_return Result<>{};
}

Task<Result<>> Daemon::set_forwarding(TunnelForwarding forwarding) {
  if (!is_killed_) device_.is_forwarding = forwarding == TunnelForwarding::kOn;
  co_return Result<>{};
}

Result<std::unique_ptr<DatagramSocket>> Daemon::open_socket(uint16_t port) {
  return std::make_unique<Socket>(*this, port);
}

Task<Result<std::vector<std::optional<Duration>>>> Daemon::echo(std::vector<EchoRequest> requests,
                                                                Duration timeout) {
  if (is_killed_) co_return fail(Code::kCancelled, "the daemon was killed");
  std::vector<std::optional<Duration>> rtts;
  rtts.reserve(requests.size());
  for (const EchoRequest& request : requests)
    rtts.push_back(co_await EchoAwaiter{device_, *parse_ip4(request.address), timeout});
  co_return rtts;
}

}  // namespace panal::path_sim
