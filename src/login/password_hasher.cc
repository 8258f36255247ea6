#include "login/password_hasher.h"

#include "login/throttle.h"

namespace panal::login {

static constexpr Duration kMaxHashWait = 20s;

static std::unexpected<Error> hasher_is_busy() {
  return fail(Code::kUnavailable, kTooManyAttempts, "too many logins are in progress: try again");
}

bool PasswordHasher::is_next(uint64_t ticket) const {
  for (const auto& queue : waiting_)
    if (!queue.empty()) return !is_busy_ && queue.front() == ticket;
  return false;
}

Task<Result<PasswordHash>> PasswordHasher::hash(std::string password, PasswordHash parameters,
                                                Priority priority) {
  std::deque<uint64_t>& queue = waiting_[static_cast<size_t>(priority)];
  if (queue.size() >= kMaxWaiting) co_return hasher_is_busy();
  const uint64_t ticket = queue.emplace_back(++last_ticket_);
  const bool has_turn =
      co_await changed_.wait_until(loop_, [this, ticket] { return is_next(ticket); }, kMaxHashWait);
  std::erase(queue, ticket);
  if (!has_turn) {
    changed_.notify(loop_);
    co_return hasher_is_busy();
  }

  is_busy_ = true;
  const std::function<Result<std::string>()> derive = [&] {
    return crypto_.scrypt(password, parameters.salt, parameters.cost);
  };
  const Result<std::string> digest = co_await blocking(loop_, derive, Lane::kLong);
  is_busy_ = false;
  changed_.notify(loop_);
  if (!digest) co_return fail(digest.error());
  parameters.digest = hex(*digest);
  co_return parameters;
}

}  // namespace panal::login
