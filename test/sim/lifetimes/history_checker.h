// The node keeps what the revisions need, and nothing else.
//
// - It has the files and images of every kept revision, and a rollback gives each service the variables and
//   the image that it had in that revision.
// - After a deployment, it has no content that no kept revision, undo or waiting deployment needs.
// - A removal leaves no content, and no container except one of another directory that no revision has had.
#pragma once
#include "sim/lifetimes/facts.h"

namespace panal::lifetime_sim {

class HistoryChecker {
 public:
  HistoryChecker(World& world, const Leader& leader) : world_(world), leader_(leader) {}

  // `earlier` are the revisions from before the command.
  void check(const Trial& trial, const std::deque<HomeRelease>& earlier);
  void check_removal(const std::deque<HomeRelease>& revisions);
  // The files and images of a backup's revision may have gone with its place in the history.
  void note_restore(const HomeRelease& release) { restored_.insert(release.origin); }

 private:
  void check_revisions_are_whole();
  void check_nothing_else_stays(const Trial& trial, const std::deque<HomeRelease>& earlier);
  void check_rollback(const Trial& trial);

  World& world_;
  const Leader& leader_;
  std::set<std::string> restored_;                                    // origins
  std::map<std::string, std::map<std::string, SimContainer>> known_;  // by the content of a release
};

}  // namespace panal::lifetime_sim
