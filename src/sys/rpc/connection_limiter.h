// Limits the number of connections, in total and per key. A new connection is always admitted, and the oldest
// one of its key or overall is evicted to make room. Idle connections therefore cannot lock out other peers.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace panal {

class ConnectionLimiter {
 public:
  ConnectionLimiter(size_t max_total, size_t max_per_key)
      : max_total_(max_total), max_per_key_(max_per_key) {}

  using Ticket = uint64_t;
  // `key` is an address or a node ID. `close` is called if the connection is evicted, and calling remove()
  // afterwards is harmless.
  Ticket add(const std::string& key, std::function<void()> close);
  void remove(Ticket ticket);
  size_t count() const { return connections_.size(); }

 private:
  struct Connection {
    std::string key;
    std::function<void()> close;
  };
  void evict(Ticket ticket);

  const size_t max_total_, max_per_key_;
  Ticket last_ticket_ = 0;
  std::map<Ticket, Connection> connections_;  // Oldest first.
  std::map<std::string, std::set<Ticket>> tickets_by_key_;
};

}  // namespace panal
