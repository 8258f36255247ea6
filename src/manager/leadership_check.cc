#include "manager/leadership_check.h"

namespace panal {

static constexpr const char* kTermMethod = "/panal.Manager/Term";
static constexpr Duration kTermTimeout = 1s;

// Returns the response to kTermMethod. The ID guards against an address that now belongs to another manager.
static std::string encode_term(raft::Id id, raft::Term term) {
  return std::to_string(id) + " " + std::to_string(term);
}

struct LeadershipCheck::Round {
  raft::Term term = 0;
  size_t confirmations = 0, pending = 0;
  Event changed;
};

void LeadershipCheck::start() {
  transport_.serve(kTermMethod, {"manager"}, [this](Peer, std::string) { return on_request(); });
}

Task<void> LeadershipCheck::join() {
  co_await transport_.stop_serving(kTermMethod);
  co_await scope_.join();
}

Task<Result<std::string>> LeadershipCheck::on_request() {
  if (raft_.is_stopping() || raft_.replica().has_failed())
    co_return fail(Code::kUnavailable, "this manager has stopped");
  co_return encode_term(raft_.id(), raft_.replica().term());
}

// Requests one voter's term, and counts a confirmation if it is the term of the round.
Task<void> LeadershipCheck::ask(std::shared_ptr<Round> round, raft::Id voter, std::string address) {
  const auto response = co_await transport_.call(std::move(address), kTermMethod, "", kTermTimeout);
  round->confirmations += response && *response == encode_term(voter, round->term);
  --round->pending;
  round->changed.notify(loop_);
}

Task<bool> LeadershipCheck::confirm(raft::Id excluded) {
  if (!raft_.is_leader()) co_return false;
  const auto round = std::make_shared<Round>();
  round->term = raft_.replica().term();
  size_t voters = 0;
  for (const raft::Server& server : raft_.replica().newest_configuration()) {
    if (server.role != raft::Role::kVoter) continue;
    // An excluded voter still counts toward the size of the majority.
    ++voters;
    if (server.id == excluded) continue;
    if (server.id == raft_.id()) {
      ++round->confirmations;
      continue;
    }
    ++round->pending;
    // The address that Raft last sent to is preferred, because the configured one is wrong inside the tunnel
    // or after the member has moved.
    const std::string last_used = raft_.peers().address(server.id);
    scope_.spawn(ask(round, server.id, last_used.empty() ? server.address : last_used));
  }
  const auto has_majority = [&] { return round->confirmations * 2 > voters; };
  // Every call has a timeout, which also ends this wait.
  (void)co_await round->changed.wait_until(loop_, [&] { return has_majority() || round->pending == 0; });
  co_return has_majority() && raft_.is_leader() && raft_.replica().term() == round->term;
}

}  // namespace panal
