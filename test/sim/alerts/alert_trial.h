// Sets up a swarm's alerts, and judges them at the end of a run: routine work must raise none, and every
// lasting fault must raise one.
//
// All services are removed first. The alerts have a delay of 20 seconds, and Raft's heartbeat is slowed to
// 500 ms. Routine work includes updates, a drain, restarts, a roaming node that sleeps, and a server that
// listens after three minutes. Each of one to three lasting faults must be alerted within four minutes, while
// a roaming node may sleep and the leader may restart.
#pragma once
#include "sim/alerts/operator.h"

namespace panal::sim {

class AlertTrial {
 public:
  // `store` has all committed writes.
  AlertTrial(SimWorld& world, const Store& store, Operator::Condition has_converged);

  // Call it before the first fault.
  void set_up();
  // Call it last, because it removes all services and changes the managers. A failure is a violation.
  void run();
  // The first part of run().
  void put_in_order();

  // The names of the routine steps and of the lasting faults that have occurred.
  const std::vector<std::string>& steps() const { return steps_; }
  // Describes them, the leader's problems and the delivered messages, for the report of a failed run.
  std::string describe() const;

 private:
  void set_delay(Duration delay);
  void remove_leftovers();
  void use_lasting_settings();
  void adjust_members();
  std::vector<SimNode*> members(NodeRole role) const;
  void judge_routine_work(SimNode& roaming);

  SimWorld& world_;
  Operator user_;
  Random random_;
  std::vector<std::string> steps_;
  std::string faults_;
};

}  // namespace panal::sim
