// One simulated TCP connection and the RPC streams on it. Packets arrive in order after a delay, and wait
// while the path is down. Only the files that implement sim/network.h include this header.
#pragma once
#include <algorithm>

#include "sim/network.h"

namespace panal::sim {

constexpr Duration kTcpUserTimeout = 11s;  // The same value as in sys/rpc.

enum Side { kClient = 0, kServer = 1 };
inline int other(int side) { return 1 - side; }

struct SimStream {
  struct End {
    std::deque<std::string> inbox;
    bool closed = false, remote_done = false, local_done = false;
    bool read_closed = false;
    std::optional<Result<>> status;  // On the client: the server's result.
    size_t queued = 0;               // Bytes that the peer has not read yet.
    Event event;
  };
  std::string method;
  std::shared_ptr<SimConnection> connection;
  End ends[2];
};

struct SimConnection : std::enable_shared_from_this<SimConnection> {
  SimNetwork& network;
  SimTransport* transport[2];
  int node[2];
  std::string ip[2];  // Empty if a manager has connected to itself without the network.
  bool is_in_tunnel = false;
  bool closed[2] = {false, false};
  Peer client;
  std::string server_role;  // From its certificate.
  struct Packet {
    MonoTime due;
    std::function<void()> deliver;
  };
  std::deque<Packet> queue[2];  // By sending side.
  bool pumping[2] = {false, false};
  std::vector<std::weak_ptr<SimStream>> streams;

  SimConnection(SimNetwork& n, SimTransport* c, SimTransport* s)
      : network(n), transport{c, s}, node{c->node(), s->node()} {}

  bool has_lost_address() const {
    if (is_in_tunnel)
      return network.node_in_tunnel(node[kClient], ip[kServer]) != node[kServer] ||
             network.tunnels.at(node[kClient]).address != ip[kClient];
    return !ip[kClient].empty() &&
           (ip[kClient] != network.ip(node[kClient]) || ip[kServer] != network.ip(node[kServer]));
  }

  void wake(SimStream& s, int side) {
    if (transport[side]) s.ends[side].event.notify(transport[side]->loop());
  }

  void send(int side, size_t size, std::function<void()> deliver) {
    if (closed[side]) return;
    if (network.random_.chance(network.conditions.reset_rate)) {
      close(side);
      close_later(other(side), network.latency());
      return;
    }
    MonoTime due =
        network.timeline_.now + network.latency() + Duration(static_cast<int64_t>(size) * 8);  // 1 Gbit/s
    if (!queue[side].empty()) due = std::max(due, queue[side].back().due);
    queue[side].push_back({due, std::move(deliver)});
    pump_at(side, queue[side].front().due);
  }
  void pump_at(int side, MonoTime when) {
    if (std::exchange(pumping[side], true)) return;
    network.world_.call_at(when, [self = shared_from_this(), side] {
      self->pumping[side] = false;
      self->pump(side);
    });
  }
  void pump(int side) {
    const MonoTime now = network.timeline_.now;
    while (!queue[side].empty() && !closed[other(side)]) {
      if (queue[side].front().due > now) return pump_at(side, queue[side].front().due);
      if (!network.can_send(node[side], node[other(side)]) || has_lost_address())
        return pump_at(side, now + network.random_.between(Duration(150ms), Duration(400ms)));
      auto deliver = std::move(queue[side].front().deliver);
      queue[side].pop_front();
      deliver();
    }
    if (closed[other(side)]) queue[side].clear();
  }

  // Closes the connection on one side only.
  void close(int side) {
    if (std::exchange(closed[side], true)) return;
    for (auto& weak : streams)
      if (auto s = weak.lock()) {
        s->ends[side].closed = true;
        wake(*s, side);
      }
    if (side == kClient && transport[kClient])
      std::erase_if(transport[kClient]->connected_, [this](const auto& c) { return c.second.get() == this; });
  }
  // The other side notices this at once only if the path still works.
  void abort(int side) {
    if (closed[side]) return;
    close(side);
    queue[side].clear();
    const bool is_noticed = !network.is_cut(node[side], node[other(side)]) && !has_lost_address();
    close_later(other(side), is_noticed ? network.latency() : kTcpUserTimeout);
  }
  void close_later(int side, Duration after) {
    network.world_.call_after(after, [self = shared_from_this(), side] { self->close(side); });
  }
};

std::unique_ptr<RpcStream> make_stream_end(std::shared_ptr<SimStream> stream, Side side);
// Sends the result of the server's handler to the client.
void reply_stream(const std::shared_ptr<SimStream>& s, Result<> result);

}  // namespace panal::sim
