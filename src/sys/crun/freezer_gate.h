// A volume snapshot briefly pauses the containers that use the volume. This lock keeps the OCI runtime's
// commands from overlapping with such a pause: the runtime would refuse an exec during it, and its end would
// undo a `docker pause`. It is used only on the loop's thread.
#pragma once
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/loop.h"

namespace panal {

class FreezerGate {
 public:
  explicit FreezerGate(Loop& loop) : loop_(loop) {}

  // Holds containers until it is destroyed.
  class Hold {
   public:
    Hold(FreezerGate& gate, std::multiset<std::string>& holders, std::vector<std::string> ids)
        : gate_(gate), holders_(holders), ids_(std::move(ids)) {
      holders_.insert(ids_.begin(), ids_.end());
    }
    Hold(Hold&& other) noexcept
        : gate_(other.gate_), holders_(other.holders_), ids_(std::exchange(other.ids_, {})) {}
    ~Hold() {
      for (const auto& id : ids_) holders_.erase(holders_.find(id));
      if (!ids_.empty()) gate_.released_.notify(gate_.loop_);
    }

   private:
    FreezerGate& gate_;
    std::multiset<std::string>& holders_;
    std::vector<std::string> ids_;
  };

  // Waits for the end of the container's pause. Any number of commands may run at once.
  Task<Hold> hold_for_command(std::string id) {
    while (pauses_.contains(id)) co_await released_.wait(loop_);
    co_return Hold(*this, commands_, {std::move(id)});
  }
  // Waits for other pauses of the containers and for their commands, which all have timeouts. New commands
  // wait meanwhile, so that frequent health checks cannot starve a snapshot.
  Task<Hold> hold_for_pause(std::vector<std::string> ids) {
    while (has_any(pauses_, ids)) co_await released_.wait(loop_);
    Hold hold(*this, pauses_, ids);
    while (has_any(commands_, ids)) co_await released_.wait(loop_);
    ++pause_count_;
    co_return std::move(hold);
  }

  // Identifies the time between the starts of two pauses. It is nullopt while the container is paused.
  using QuietPeriod = std::optional<uint64_t>;
  QuietPeriod quiet_period(const std::string& id) const {
    return pauses_.contains(id) ? std::nullopt : QuietPeriod(pause_count_);
  }
  // Returns false if the container has certainly not been paused since quiet_period() returned `start`.
  // Otherwise an exec replaces its pre-started conmon, whose runtime may have refused the frozen container.
  bool may_have_paused_since(QuietPeriod start) const { return start != pause_count_; }

 private:
  static bool has_any(const std::multiset<std::string>& holders, const std::vector<std::string>& ids) {
    return std::ranges::any_of(ids, [&](const std::string& id) { return holders.contains(id); });
  }

  Loop& loop_;
  std::multiset<std::string> commands_, pauses_;
  uint64_t pause_count_ = 0;  // of all containers
  Event released_;
};

}  // namespace panal
