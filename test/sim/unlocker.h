// Simulates users who unlock restarted managers after a random delay. They know every unlock key that the
// swarm has had, and sometimes try a wrong one.
#pragma once
#include "sim/autolock_checker.h"

namespace panal::sim {

class Unlocker {
 public:
  Unlocker(SimWorld& world, AutolockChecker& checker)
      : world_(world), checker_(checker), random_(world.random.fork(13)) {}
  void begin() { poll(); }
  // Unlocks without a delay from now on.
  void stop_delaying() { immediate_ = true; }

 private:
  struct Attempt {
    int boot = 0;
    MonoTime when;
  };
  void poll();
  std::string wrong_key(const std::set<std::string>& valid_keys);
  Task<void> unlock_node(SimNode* node);

  SimWorld& world_;
  AutolockChecker& checker_;
  Random random_;
  bool immediate_ = false;
  std::map<int, Attempt> attempts_;  // By node.
};

}  // namespace panal::sim
