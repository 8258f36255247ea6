// Slows down the guessing of passwords and codes. Each budget permits ten failures at once, and then one for
// each interval. An attempt is charged before it is judged, so that parallel ones gain nothing, and is
// refunded unless it fails.
//
// An account's budget never blocks, because anyone could then lock its owner out. It only makes failures more
// expensive for their address. A budget is forgotten once it is full again, so the rate at which passwords
// are hashed bounds their number.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace panal::login {

inline constexpr ErrorReason kTooManyAttempts{"too-many-attempts"};

// Returns what one client can be assumed to control: an IPv4 address, or the /64 of an IPv6 address.
std::string client_network(const std::string& address);

class Throttle {
 public:
  static constexpr int kBurst = 10;
  static constexpr Duration kPasswordInterval = 1min, kCodeInterval = 5min;
  static constexpr Duration kAttackedAccountCost = 15min;

  struct Attempt {
    Duration wait{0};  // If positive, the attempt is refused, and costs nothing.
    std::vector<std::pair<std::string, Duration>> charges = {};
  };
  Attempt try_password_of_stranger(const std::string& address, const std::string& user, MonoTime now);
  // `client` identifies a login, or a browser that has logged in to the account before.
  Attempt try_password_of_known(const std::string& client, MonoTime now);
  // Only someone with the password gets this far, so the budget may block.
  Attempt try_code(const std::string& client, MonoTime now);
  void refund(const Attempt& attempt);

  size_t size() const { return full_at_.size(); }

 private:
  Duration debt(const std::string& budget, MonoTime now) const;
  Attempt try_budget(const std::string& budget, Duration interval, Duration cost, MonoTime now);
  void charge(Attempt& attempt, const std::string& budget, Duration cost, MonoTime now);

  std::map<std::string, MonoTime> full_at_;
};

}  // namespace panal::login
