// Users who unlock managers after a restart, sooner or later. They have written down every unlock key that
// the swarm ever showed, and try a wrong one now and then.
#pragma once
#include "sim/autolock_checker.h"

namespace panal::sim {

class Unlocker {
 public:
  Unlocker(SimWorld& world, AutolockChecker& checker)
      : world_(world), checker_(checker), random_(world.random.fork(13)) {}
  void begin() { poll(); }
  /// Faults have stopped: nobody waits long from here on.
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
  std::map<int, Attempt> attempts_;  // by node
};

}  // namespace panal::sim
