// Who is connected, or about to be. A newcomer always comes in: where there are too many of its kind, or too
// many at all, the one that has been here longest goes. So nobody who says nothing keeps others out.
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
  /// `who`: an address, or a node. `close` is called when it has to go; it leaves all the same.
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
  std::map<Ticket, Connection> connections_;  // in order of coming
  std::map<std::string, std::set<Ticket>> tickets_by_key_;
};

}  // namespace panal
