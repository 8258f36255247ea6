#include "login/throttle.h"

#include <arpa/inet.h>

#include <algorithm>

#include "base/text.h"

namespace panal::login {

// An account counts as attacked for at most this long after the last failure.
static constexpr Duration kMaxAccountDebt = 1h;
static constexpr size_t kMaxBudgetNameBytes = 64;

std::string client_network(const std::string& address) {
  in6_addr parsed{};
  if (::inet_pton(AF_INET6, address.c_str(), &parsed) != 1 || IN6_IS_ADDR_V4MAPPED(&parsed)) return address;
  return hex({reinterpret_cast<const char*>(parsed.s6_addr), 8});
}

Duration Throttle::debt(const std::string& budget, MonoTime now) const {
  const auto found = full_at_.find(budget);
  return found == full_at_.end() || found->second < now ? Duration(0) : found->second - now;
}

void Throttle::charge(Attempt& attempt, const std::string& budget, Duration cost, MonoTime now) {
  const MonoTime full_at = now + debt(budget, now) + cost;
  full_at_[budget] = full_at;
  attempt.charges.emplace_back(budget, cost);
}

Throttle::Attempt Throttle::try_budget(const std::string& budget, Duration interval, Duration cost,
                                       MonoTime now) {
  Attempt attempt{.wait = debt(budget, now) - (kBurst - 1) * interval};
  if (attempt.wait > 0s) return attempt;
  std::erase_if(full_at_, [now](const auto& entry) { return entry.second <= now; });
  charge(attempt, budget, cost, now);
  return attempt;
}

Throttle::Attempt Throttle::try_password_of_stranger(const std::string& address, const std::string& user,
                                                     MonoTime now) {
  const std::string account = "account " + user.substr(0, kMaxBudgetNameBytes);
  const bool is_attacked = debt(account, now) > (kBurst - 1) * kPasswordInterval;
  Attempt attempt = try_budget("address " + client_network(address), kPasswordInterval,
                               is_attacked ? kAttackedAccountCost : kPasswordInterval, now);
  if (attempt.wait <= 0s && debt(account, now) < kMaxAccountDebt)
    charge(attempt, account, kPasswordInterval, now);
  return attempt;
}

Throttle::Attempt Throttle::try_password_of_known(const std::string& client, MonoTime now) {
  return try_budget("client " + client, kPasswordInterval, kPasswordInterval, now);
}

Throttle::Attempt Throttle::try_code(const std::string& client, MonoTime now) {
  return try_budget("code " + client, kCodeInterval, kCodeInterval, now);
}

void Throttle::refund(const Attempt& attempt) {
  for (const auto& [budget, cost] : attempt.charges)
    if (const auto found = full_at_.find(budget); found != full_at_.end()) found->second -= cost;
}

}  // namespace panal::login
