// A restartable timer that no longer fires once its owner's token is cancelled or the timer is destroyed.
#pragma once
#include "io/loop.h"

namespace panal {

class Timer {
 public:
  Timer(Loop& loop, const CancelToken& stop) : loop_(loop), stop_(stop) {}
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;
  ~Timer() { cancel(); }

  // Replaces a call that is pending.
  void start(Duration delay, std::function<void()> fn) {
    cancel();
    id_ = loop_.call_after(delay, [this, fn = std::move(fn)] {
      id_.reset();
      if (!stop_.is_cancelled()) fn();
    });
  }
  void cancel() {
    if (id_) loop_.cancel(*std::exchange(id_, std::nullopt));
  }
  bool is_pending() const { return id_.has_value(); }

 private:
  Loop& loop_;
  const CancelToken& stop_;
  std::optional<TimerId> id_;
};

}  // namespace panal
