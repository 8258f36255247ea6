// Nothing is lost without a consequence that the person has accepted.
//
// - A service starts with the newest row that it has written, and --yes alone never starts it empty while
//   that row exists. The exceptions are a copy that the person has chosen or that has newer times, a renamed
//   project without that mount, and a removed project whose data was renamed.
// - An unchanged image reference keeps its image unless the command pulls or rolls back.
// - A file that only the node has is replaced only with a saved copy, and a network that was connected by
//   hand stays.
// - The containers run what the sender has: its Compose file, variables, mounts and files, in the directory
//   from which the project has last run. None keeps files that have changed, or a namespace that has gone.
#pragma once
#include "sim/lifetimes/facts.h"

namespace panal::lifetime_sim {

class LossChecker {
 public:
  explicit LossChecker(World& world) : world_(world) {}

  void check(const Trial& trial);
  // Stored variables stay only as long as the project's data.
  void note_removal() { is_removed_ = true; }
  void note_going_back(const HomeRelease& release);

 private:
  void check_data(const Trial& trial, const ServiceRun& start);
  void forget_deleted_rows(const Trial& trial);
  void check_image(const Trial& trial, const SimContainer& container);
  void check_edits(const Trial& trial);
  void check_networks(const Trial& trial, const SimContainer& container);
  void check_inputs(const Trial& trial, SimContainer& container);
  void check_directory(const Trial& trial);
  void check_arrival(const Trial& trial, const App& app, const Texts& offered);
  void check_service(const Trial& trial, const AppService& wanted, const SimContainer& container);
  void check_source(const Trial& trial, const Texts& offered);
  void follow_token(const Trial& trial);

  World& world_;
  std::set<std::string> sent_;  // the contents that a sender or a revision has had
  std::string token_;           // from --env
  Texts tokens_;                // by the content of a release
  std::string env_;             // the content of .env at the last deployment
  bool is_removed_ = false;
};

}  // namespace panal::lifetime_sim
