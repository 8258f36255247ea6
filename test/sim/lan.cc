#include "sim/lan.h"

namespace panal::sim {

class SimSocket final : public MulticastSocket {
 public:
  SimSocket(SimLan& lan, SimLoop& loop, int node, uint16_t port)
      : lan_(lan), loop_(loop), node_(node), port_(port) {
    lan_.sockets_[{node_, port_}] = this;
  }
  ~SimSocket() override { close(); }

  Result<> send(const HostPort& destination, std::string_view payload) override {
    if (!closed_) lan_.send(node_, lan_.network.node_of(destination.host), destination.port, payload);
    return {};
  }

  void multicast(std::string_view payload) override {
    if (closed_) return;
    ++lan_.datagrams;
    for (const auto& [key, socket] : lan_.sockets_)
      if (lan_.forwards_multicast && socket != this && socket->is_member_ && socket->port_ == port_)
        lan_.send(node_, socket->node_, port_, payload);
  }

  void join_group() override { is_member_ = true; }

  Task<Result<Datagram>> receive() override {
    while (inbox_.empty() && !closed_) (void)co_await changed_.wait(loop_);
    if (closed_) co_return fail(Code::kCancelled, "the socket is closed");
    Datagram datagram = std::move(inbox_.front());
    inbox_.pop_front();
    co_return datagram;
  }

  void close() override {
    if (std::exchange(closed_, true)) return;
    lan_.sockets_.erase({node_, port_});
    changed_.notify(loop_);
  }

  void deliver(Datagram datagram) {
    inbox_.push_back(std::move(datagram));
    changed_.notify(loop_);
  }

 private:
  SimLan& lan_;
  SimLoop& loop_;
  const int node_;
  const uint16_t port_;
  std::deque<Datagram> inbox_;
  Event changed_;
  bool is_member_ = false, closed_ = false;
};

void SimLan::send(int from, int to, uint16_t port, std::string_view payload) {
  if (to < 0 || network.ip(from).empty() || network.ip(to).empty() || !network.can_send(from, to)) return;
  const auto deliver = [this, to, port, datagram = Datagram{{network.ip(from), port}, std::string(payload)}] {
    if (const auto socket = sockets_.find({to, port}); socket != sockets_.end())
      socket->second->deliver(datagram);
  };
  if (!has_faults || !random_.chance(0.1)) world_.call_after(network.latency(), deliver);
  if (has_faults && random_.chance(0.1))
    world_.call_after(random_.between(Duration(1ms), Duration(30s)), deliver);
}

Result<std::vector<InterfaceAddress>> SimHostNetwork::addresses() {
  std::vector<InterfaceAddress> out{{"panal0", "172.17.0.1", 16}};
  if (const std::string& ip = lan_.network.ip(node_); !ip.empty()) out.push_back({"eth0", ip, 16});
  return out;
}

Task<Result<std::vector<std::string>>> SimHostNetwork::resolve(std::string name) {
  co_await loop_.sleep(2ms);
  const int node = lan_.network.node_of(name);
  if (node < 0 || lan_.network.ip(node_).empty())
    co_return fail(Code::kUnavailable, "lookup " + name + " failed");
  co_return std::vector{lan_.network.ip(node)};
}

Result<std::unique_ptr<MulticastSocket>> SimHostNetwork::open_multicast(uint16_t port) {
  return std::make_unique<SimSocket>(lan_, loop_, node_, port);
}

void SimHostNetwork::notify() {
  loop_.post([this] {
    if (on_change_) on_change_();
  });
}

}  // namespace panal::sim
