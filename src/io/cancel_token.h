// Cancels an operation, for example when its client disconnects. All steps of the operation share one token,
// and each registers a callback that aborts it. It is used only on the loop's thread.
#pragma once
#include <functional>
#include <map>

namespace panal {

class CancelToken {
 public:
  bool is_cancelled() const { return cancelled_; }
  void cancel() {
    cancelled_ = true;
    const auto callbacks = std::move(callbacks_);
    callbacks_.clear();
    for (const auto& [key, callback] : callbacks) callback();
  }
  // Registers a callback that cancel() calls once, unless it is removed first. If the token is already
  // cancelled, the callback runs immediately. `key` identifies the callback for remove_callback().
  void on_cancel(const void* key, std::function<void()> callback) {
    if (cancelled_)
      callback();
    else
      callbacks_[key] = std::move(callback);
  }
  void remove_callback(const void* key) { callbacks_.erase(key); }

 private:
  bool cancelled_ = false;
  std::map<const void*, std::function<void()>> callbacks_;
};

}  // namespace panal
