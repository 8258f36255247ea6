// The first judged phase: a few steps of everyday work, none of which may raise an alert.
#pragma once
#include "sim/alerts/operator.h"

namespace panal::sim {

class RoutineWork {
 public:
  // `roaming` is a worker with the roaming label.
  RoutineWork(Operator& user, SimNode& roaming, Random random)
      : user_(user), world_(user.world), roaming_(roaming), random_(random) {}

  // Returns the names of the steps. Their services stay, as bystanders of the faults.
  std::vector<std::string> run();

 private:
  void create_service();
  void update_service();
  void scale_service();
  void run_job();
  void drain_node();
  void restart_daemon();
  void change_leader();
  void let_roaming_node_sleep();
  void start_late_server();
  void publish_unused_ports();
  void stop_container();

  SimNode& pick_stationary_node();
  // Keeps the phase going, because the last step could still cause a problem within that time.
  void watch_for(Duration duration);

  Operator& user_;
  SimWorld& world_;
  SimNode& roaming_;
  Random random_;
  MonoTime watch_until_;
};

}  // namespace panal::sim
