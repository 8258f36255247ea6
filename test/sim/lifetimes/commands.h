// Runs each of a person's Panal commands between the checkers.
#pragma once
#include "sim/lifetimes/history_checker.h"
#include "sim/lifetimes/loss_checker.h"

namespace panal::lifetime_sim {

class Commands {
 public:
  explicit Commands(World& world) : world_(world), leader_(world), losses_(world), history_(world, leader_) {}

  const Leader& leader() const { return leader_; }
  Outcome run(const DeployCommand& command);
  void remove();
  void back_up();
  // Returns the project's files and containers to the backup, and then its release.
  void restore();

 private:
  struct Backup {
    HomeRelease release;
    std::string directory;
    Texts files;
  };

  World& world_;
  Leader leader_;
  LossChecker losses_;
  HistoryChecker history_;
  std::optional<Backup> backup_;
};

}  // namespace panal::lifetime_sim
