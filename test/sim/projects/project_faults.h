// What happens to the leader and to the home in the phases of a deployment. Every fault ends by itself.
#pragma once
#include "sim/projects/project_checker.h"

namespace panal::project_sim {

class ProjectFaults {
 public:
  using Note = std::function<void(const std::string& step)>;

  ProjectFaults(sim::Operator& user, Home home, ProjectChecker& checker, sim::Random random, Note note)
      : user_(user),
        world_(user.world),
        home_(home),
        checker_(checker),
        random_(random),
        note_(std::move(note)) {}

  // Runs until shortly after the start of a random later phase, and returns its name. Returns an empty string
  // if the round ends first.
  std::string run_to_phase();
  // Injects up to two faults into the round. Returns true if one allows any result.
  bool inject();
  // The daemon then forgets that order, while the leader may still have an earlier one.
  void restart_home_after_order();
  void power_off_home(Duration downtime);
  // Waits until the faults have ended, and all nodes are ready.
  void recover();

 private:
  std::string inject_one();
  void allow_losses();
  void crash_daemon(sim::SimNode& node, Duration downtime);
  void hang(sim::SimNode& node, Duration duration);
  void cut_off(const sim::SimNode& node, Duration duration);
  void end_after(Duration duration, std::function<void()> end);

  sim::Operator& user_;
  sim::SimWorld& world_;
  const Home home_;
  ProjectChecker& checker_;
  sim::Random random_;
  const Note note_;
  int lasting_faults_ = 0;
  bool is_severe_ = false;  // in the last call of inject()
};

}  // namespace panal::project_sim
