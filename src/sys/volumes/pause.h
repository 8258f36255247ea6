// Keeps the containers that use a volume frozen for the last step of a snapshot. The watchdog thaws them at
// the time limit, even if this thread is stuck on the disk or the daemon has died. Containers that were
// frozen already stay frozen. All calls block.
#pragma once
#include "sys/volumes/watchdog.h"

namespace panal {

class Pause {
 public:
  Pause(const Deadlines& deadlines, std::vector<VolumeUser> users, Duration limit)
      : deadlines_(deadlines), users_(std::move(users)), limit_(limit) {}
  Pause(const Pause&) = delete;
  Pause& operator=(const Pause&) = delete;
  ~Pause() { end(); }

  // Starts the watchdog and freezes the containers. Returns false if the processes did not stop in time. They
  // have a fifth of the limit or 200 ms, whichever is longer, but never more than the limit.
  Result<bool> begin(const StartWatchdog& start_watchdog);
  // Returns true if all containers are still frozen and the time limit has not passed. The limit is ignored
  // if all of them were frozen before begin().
  bool is_intact() const;
  // Thaws the containers that begin() froze, except those of an expired lease. Returns the time since they
  // were frozen, even if the watchdog has thawed them earlier.
  Duration end();

 private:
  bool are_all_frozen() const;

  const Deadlines& deadlines_;
  std::vector<VolumeUser> users_;
  Duration limit_;
  Deadlines::Entry entry_;  // Has the users that this pause freezes.
  BootTime start_{};
};

}  // namespace panal
