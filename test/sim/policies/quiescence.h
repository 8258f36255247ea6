// A cluster that nobody asks for anything comes to rest: its deciders come to an end, and none undoes what
// another one did. From then on nothing is written but for what the clock asks, the runs of a timetable.
#pragma once
#include "sim/world.h"

namespace panal::sim {

class QuiescenceChecker {
 public:
  explicit QuiescenceChecker(const SimWorld& world) : world_(world) {}
  void before(const Store& store, const Command& command);
  /// How long nothing has been written.
  Duration idle_time() const { return world_.timeline.now - since_; }
  /// The last writes, for the one who looks for who does not rest.
  std::string last_writes() const;

 private:
  const SimWorld& world_;
  MonoTime since_;
  std::deque<Command> writes_;
};

}  // namespace panal::sim
