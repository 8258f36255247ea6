#include "sys/rpc/connection_limiter.h"

#include <utility>

namespace panal {

Visitors::Ticket Visitors::enter(const std::string& who, std::function<void()> close) {
  if (const auto theirs = of_.find(who); theirs != of_.end() && theirs->second.size() >= most_of_one_)
    send_away(*theirs->second.begin());
  else if (all_.size() >= most_)
    send_away(all_.begin()->first);
  const Ticket ticket = ++last_;
  all_[ticket] = {who, std::move(close)};
  of_[who].insert(ticket);
  return ticket;
}

void Visitors::leave(Ticket ticket) {
  const auto visit = all_.find(ticket);
  if (visit == all_.end()) return;  // sent away
  const auto theirs = of_.find(visit->second.who);
  theirs->second.erase(ticket);
  if (theirs->second.empty()) of_.erase(theirs);
  all_.erase(visit);
}

void Visitors::send_away(Ticket ticket) {
  const auto close = std::move(all_.at(ticket).close);
  leave(ticket);
  close();
}

}  // namespace panal
