// Limits how long a task waits for a registry when the node has an image of the tag. An unreachable registry
// would delay the task until the connection times out. One that has responded gets longer, because resolving
// a tag takes several requests.
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "io/cancel_token.h"
#include "io/loop.h"

namespace panal {

class ResolveDeadline {
 public:
  static constexpr std::chrono::seconds kResponseTimeout{5}, kResolveTimeout{30};

  ResolveDeadline(Loop& loop, std::shared_ptr<CancelToken> caller, std::function<bool()> has_responded)
      : loop_(loop), caller_(std::move(caller)) {
    caller_->on_cancel(this, [token = token_] { token->cancel(); });
    timer_ = loop_.call_after(kResponseTimeout, [this, has_responded = std::move(has_responded)] {
      if (has_responded())
        timer_ = loop_.call_after(kResolveTimeout - kResponseTimeout, [this] { expire(kResolveTimeout); });
      else
        expire(kResponseTimeout);
    });
  }
  ResolveDeadline(const ResolveDeadline&) = delete;
  ResolveDeadline& operator=(const ResolveDeadline&) = delete;
  ~ResolveDeadline() {
    stop();
    caller_->remove_callback(this);
  }

  // It is cancelled with the caller's token, and when a limit is exceeded.
  const std::shared_ptr<CancelToken>& token() const { return token_; }
  std::optional<std::chrono::seconds> exceeded_limit() const { return exceeded_limit_; }
  void stop() {
    if (timer_) loop_.cancel(*timer_);
    timer_.reset();
  }

 private:
  void expire(std::chrono::seconds limit) {
    timer_.reset();
    exceeded_limit_ = limit;
    // The pull may end, and destroy this object, within the call.
    std::shared_ptr(token_)->cancel();
  }

  Loop& loop_;
  std::shared_ptr<CancelToken> caller_, token_ = std::make_shared<CancelToken>();
  std::optional<TimerId> timer_;
  std::optional<std::chrono::seconds> exceeded_limit_;
};

}  // namespace panal
