#include "sys/volumes/pause.h"

#include <algorithm>
#include <thread>

namespace panal {

static constexpr Duration kFreezePollInterval = 200us;
// Keeps a new watchdog from exiting before the pause begins.
static constexpr Duration kStartupDeadline = 60s;

bool Pause::are_all_frozen() const {
  return std::ranges::all_of(
      users_, [this](const VolumeUser& user) { return deadlines_.freezer(user.cgroup).is_frozen(); });
}

Result<bool> Pause::begin(const StartWatchdog& start_watchdog) {
  // The key is unique, so that the watchdog cannot mistake the next attempt for this one.
  entry_.key = users_.front().container_id + "." + std::to_string(boot_time().count());
  entry_.deadline = boot_time() + kStartupDeadline;
  TRYV(deadlines_.write(Deadlines::Kind::kPause, entry_));
  TRYV(start_watchdog(deadlines_));

  // The entry lists only the containers that this pause freezes, so that no others are thawed at its end.
  for (const auto& user : users_)
    if (deadlines_.freezer(user.cgroup).is_thawed()) entry_.users.push_back({user.container_id, user.cgroup});
  start_ = boot_time();
  entry_.deadline = start_ + limit_;
  TRYV(deadlines_.write(Deadlines::Kind::kPause, entry_));
  // A process cannot be frozen while it waits for the disk, so the freeze is polled until a timeout.
  const Duration timeout = std::min(limit_, std::max<Duration>(200ms, limit_ / 5));
  do {
    // With cgroup v1, a process that was forking may stop only at a repeated request.
    for (const auto& user : entry_.users) TRYV(deadlines_.freezer(user.cgroup).freeze());
    if (are_all_frozen()) return true;
    std::this_thread::sleep_for(kFreezePollInterval);
  } while (boot_time() < start_ + timeout);
  return false;
}

bool Pause::is_intact() const {
  return are_all_frozen() && (entry_.users.empty() || boot_time() < entry_.deadline);
}

Duration Pause::end() {
  // The key is empty before begin() and after an earlier end().
  if (entry_.key.empty()) return {};
  const bool is_thawed = deadlines_.thaw(entry_.users, boot_time());
  const Duration length = entry_.users.empty() ? Duration{} : boot_time() - start_;
  // If a lease was unreadable, nothing was thawed. The entry then stays, so that the watchdog tries again
  // from the deadline on.
  if (is_thawed) deadlines_.erase(Deadlines::Kind::kPause, entry_.key);
  entry_.key.clear();
  return length;
}

}  // namespace panal
