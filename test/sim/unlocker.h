// Users who unlock managers after a restart, sooner or later. They have written down every unlock key that
// the swarm ever showed, and try a wrong one now and then.
#pragma once
#include "sim/autolock_checker.h"

namespace panal::sim {

class KeyHolders {
 public:
  KeyHolders(SimWorld& world, LockChecker& checker)
      : world_(world), checker_(checker), random_(world.random.fork(13)) {}
  void begin() { look(); }
  /// Faults have stopped: nobody waits long from here on.
  void hurry() { hurried_ = true; }

 private:
  struct Visit {
    int boot = 0;
    MonoTime when;
  };
  void look();
  std::string wrong_key(const std::set<std::string>& right);
  Task<void> open(SimNode* node);

  SimWorld& world_;
  LockChecker& checker_;
  Random random_;
  bool hurried_ = false;
  std::map<int, Visit> visits_;  // by node
};

}  // namespace panal::sim
