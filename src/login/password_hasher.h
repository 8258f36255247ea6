// Hashes one password at a time, off the event loop. A flood of attempts thus costs at most one core and the
// memory of one hash, and a known client waits for at most one stranger.
#pragma once
#include <array>
#include <deque>

#include "io/loop.h"
#include "login/account.h"

namespace panal::login {

class PasswordHasher {
 public:
  static constexpr size_t kMaxWaiting = 16;  // of each priority
  enum class Priority { kKnown, kStranger };

  PasswordHasher(Loop& loop, const LoginCrypto& crypto) : loop_(loop), crypto_(crypto) {}
  // Returns `parameters` with the password's digest. Fails with kTooManyAttempts if too many are waiting.
  Task<Result<PasswordHash>> hash(std::string password, PasswordHash parameters, Priority priority);

 private:
  bool is_next(uint64_t ticket) const;

  Loop& loop_;
  const LoginCrypto& crypto_;
  std::array<std::deque<uint64_t>, 2> waiting_;  // tickets, by priority
  uint64_t last_ticket_ = 0;
  bool is_busy_ = false;
  Event changed_;
};

}  // namespace panal::login
