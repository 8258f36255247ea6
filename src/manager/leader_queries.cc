#include "manager/leader_queries.h"

#include "manager/leader_errors.h"

namespace panal {

// Commands such as `docker info` and `docker node ls` wait for a query, and must work while the leader hangs.
static constexpr Duration kQueryTimeout = 1s;

void LeaderQueries::start() {
  for (const auto& [method, respond] : responders_)
    transport_.serve(method, {"manager"}, std::bind_front(&LeaderQueries::on_request, this, method));
}

Task<void> LeaderQueries::join() {
  for (const auto& [method, respond] : responders_) co_await transport_.stop_serving(method);
}

Task<Result<std::string>> LeaderQueries::ask_leader(std::string method, std::string request) {
  const std::string leader = raft_.leader_address();
  if (leader.empty()) co_return not_leader();
  co_return co_await transport_.call(leader, std::move(method), std::move(request), kQueryTimeout);
}

Task<Result<std::string>> LeaderQueries::on_request(std::string method, Peer, std::string request) {
  if (!raft_.is_leader()) co_return not_leader();
  co_return responders_.at(method)(request);
}

}  // namespace panal
