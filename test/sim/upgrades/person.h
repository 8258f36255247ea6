// The person who owns the project, and what Panal promises them about the result of each command:
//
// - After a failed upgrade, the project works, or a rollback with data to the base revision makes it work.
//   That also holds after any number of retries. It needs a project that worked, and a migration that has
//   changed only what a checkpoint is meant to cover.
// - A rollback with data can be reversed, and no row from before it is then missing.
// - A refused command stops nothing, and a failed rollback leaves the release that worked.
// - A deployment without a new image copies nothing.
#pragma once
#include "sim/lifetimes/sender.h"
#include "sim/upgrades/leader.h"

namespace panal::upgrade_sim {

class Person {
 public:
  explicit Person(World& world);

  void set_up();
  void step();
  // Checks the promises that are still open, and that the checkpoints expire.
  void finish();

 private:
  struct Failure {
    HomeRelease base;
    std::set<std::string> families;  // that it has upgraded
    bool is_undo_unfinished = false, was_retried = false;
  };

  bool works() const;
  bool runs_current_release() const;
  bool is_covered(const std::string& store) const;
  bool have_migrated_only(size_t first_row, const std::function<bool(const std::string&)>& has_store) const;
  std::set<std::string> list_families() const;
  std::set<std::string> list_upgraded_families() const;
  void begin_command(DataChecker::Rewind rewind);
  Outcome send(const lifetime_sim::DeployCommand& command);
  void run_once(const std::function<Result<>()>& command);

  void publish(const std::string& family, double defect_rate);
  void upgrade();
  void retry();
  void deploy();
  void recover();
  Outcome roll_back(const HomeRelease& target, bool returns_data);
  void roll_back_and_forth();
  void remove_data();
  void remove_project();
  void change_surroundings();
  void let_checkpoints_expire();

  World& world_;
  sim::Random& random_;
  Layout layout_;
  Programs programs_;
  DataChecker checker_;
  Faults faults_;
  PatientLeader leader_;
  std::map<std::string, int> schemas_;  // the latest of each family
  std::optional<Failure> failure_;      // from which a rollback with data must recover
};

}  // namespace panal::upgrade_sim
