// Cancels an operation, for example when its client disconnects, or stops a component. All steps share one
// token, and each registers a callback that aborts it. It is used only on the loop's thread.
#pragma once
#include <cstdint>
#include <functional>
#include <map>

namespace panal {

class CancelToken {
 public:
  bool is_cancelled() const { return cancelled_; }
  // Calls the callbacks in the order of registration, so that a simulation is deterministic.
  void cancel() {
    cancelled_ = true;
    std::map<uint64_t, std::function<void()>> ordered;
    for (auto& [key, entry] : callbacks_) ordered.emplace(entry.number, std::move(entry.callback));
    callbacks_.clear();
    for (const auto& [number, callback] : ordered) callback();
  }
  // Registers a callback that cancel() calls once, unless it is removed first. If the token is already
  // cancelled, the callback runs immediately. It replaces any callback with the same `key`.
  void on_cancel(const void* key, std::function<void()> callback) {
    if (cancelled_)
      callback();
    else
      callbacks_[key] = {++registrations_, std::move(callback)};
  }
  void remove_callback(const void* key) { callbacks_.erase(key); }

 private:
  struct Entry {
    uint64_t number;
    std::function<void()> callback;
  };

  bool cancelled_ = false;
  uint64_t registrations_ = 0;
  std::map<const void*, Entry> callbacks_;
};

}  // namespace panal
