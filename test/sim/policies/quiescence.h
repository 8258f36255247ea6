// Checks that a cluster without user requests becomes idle: every controller finishes, and none undoes
// another's work. After that, only scheduled jobs may cause writes.
#pragma once
#include "sim/world.h"

namespace panal::sim {

class QuiescenceChecker {
 public:
  explicit QuiescenceChecker(const SimWorld& world) : world_(world) {}
  void before(const Store& store, const Command& command);
  // The time since the last write.
  Duration idle_time() const { return world_.timeline.now - since_; }
  // Formats the most recent writes, which show the controller that is still active.
  std::string last_writes() const;

 private:
  const SimWorld& world_;
  MonoTime since_;
  std::deque<Command> writes_;
};

}  // namespace panal::sim
