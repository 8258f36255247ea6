#include "sys/rpc/connection_limiter.h"

#include <utility>

namespace panal {

ConnectionLimiter::Ticket ConnectionLimiter::add(const std::string& key, std::function<void()> close) {
  if (const auto tickets = tickets_by_key_.find(key);
      tickets != tickets_by_key_.end() && tickets->second.size() >= max_per_key_)
    evict(*tickets->second.begin());
  else if (connections_.size() >= max_total_)
    evict(connections_.begin()->first);
  const Ticket ticket = ++last_ticket_;
  connections_[ticket] = {key, std::move(close)};
  tickets_by_key_[key].insert(ticket);
  return ticket;
}

void ConnectionLimiter::remove(Ticket ticket) {
  const auto connection = connections_.find(ticket);
  if (connection == connections_.end()) return;  // It was evicted.
  const auto tickets = tickets_by_key_.find(connection->second.key);
  tickets->second.erase(ticket);
  if (tickets->second.empty()) tickets_by_key_.erase(tickets);
  connections_.erase(connection);
}

void ConnectionLimiter::evict(Ticket ticket) {
  const auto close = std::move(connections_.at(ticket).close);
  remove(ticket);
  close();
}

}  // namespace panal
