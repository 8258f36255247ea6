// Starts the clients of the simulated stack, and judges each outcome at the instant of its commit:
//
// - Deployments begin in the order in which they were accepted, and each ends as the trial expects.
// - After a success, the file's images serve. After a verified undo, those of the last working release do.
// - A failure that no client has received is alerted, and no other deployment is a problem.
//
// It keeps the last working release by itself, and does not read it from the stack's history.
//
// A success also needs a finished migration. An undo also restores the specs, secrets and volume options,
// apart from the others' writes, and a failed --wait prunes nothing.
#pragma once
#include <list>

#include "sim/stacks/client.h"
#include "sim/stacks/container_checker.h"

namespace panal::sim {

struct Submission {
  StackFile file;  // for a rollback, the release to which it must return
  DeployOptions options;
  std::set<DeployOutcome> expected;
  bool is_rollback = false;
  std::string failing_service = {};  // empty: none

  // The checker sets these.
  std::unique_ptr<StackClient> client = {};
  MonoTime started = {};
  bool has_begun = false, is_migration_new = false;
  DeployOutcome outcome = DeployOutcome::kOpen;
};

class ResultChecker {
 public:
  ResultChecker(Operator& user, ContainerChecker& containers);
  ~ResultChecker();

  // Returns once the swarm has accepted it. The reference is valid until end_round().
  Submission& submit(Submission submission);
  bool have_all_ended() const;
  // Waits for all outcomes, and for the alert if one is due. Returns the outcomes' names.
  std::vector<std::string> end_round();
  // Waits for the alert about a deployment, or about the service that explains its failure.
  void wait_for_alert(const std::string& failing_service, Duration limit);
  // Checks that the stack equals `working`, and waits until it alone runs.
  void settle();

  // The release that an undo must restore. The trial adds the writes of others.
  StackFile working;

 private:
  void observe();
  void judge(Submission& submission);
  void check_no_problem();
  void expect(bool holds, const std::string& otherwise) const;

  Operator& user_;
  SimWorld& world_;
  ContainerChecker& containers_;
  std::function<void(SimNode&)> on_event_;  // the world's earlier one
  std::list<Submission> round_;             // in the order of their arrival
  int submitted_ = 0;
  bool has_unreceived_failure_ = false;  // since the last success
};

}  // namespace panal::sim
