// Tracks the bridges on the host that are not Panal's. Its owner calls stop() before the scope is joined.
#pragma once
#include <set>

#include "sys/loop/async_fd.h"

namespace panal::firewall {

class OtherBridges {
 public:
  OtherBridges(AsioLoop& loop, Scope& scope, std::function<void()> on_change)
      : loop_(loop), scope_(scope), on_change_(std::move(on_change)) {}

  // From the first call on, `on_change` is called when a bridge is created or removed.
  Task<Result<std::set<std::string>>> list();
  void stop();

 private:
  Task<void> watch();

  AsioLoop& loop_;
  Scope& scope_;
  std::function<void()> on_change_;
  std::unique_ptr<AsyncFd> notifications_;
  std::set<std::string> names_;
  bool is_stale_ = true;
};

// Blocking.
Result<std::set<std::string>> list_other_bridges();

}  // namespace panal::firewall
