// The part of a deployment's turn that concerns its project's home. It lives for one call of take_turn().
#pragma once
#include "swarm/stacks/result.h"
#include "swarm/stacks/turn.h"

namespace panal::stacks {

class HomeTurn {
 public:
  HomeTurn(const TurnInput& input, DeploymentJudge& judge)
      : input_(input), deployment_(input.deployment), judge_(judge) {}

  // Polls the home. Returns the write that stores news, or an empty command while this leader has heard
  // nothing. Only with nullopt is the stored progress current, so that the turn may act on it.
  std::optional<Command> observe();

  // Whether the home has yet to report its state, or the end of a run.
  bool is_awaited() const { return !deployment_.home.prior || deployment_.home.open_run(); }
  // Returns an empty command, or gives up on the home once the wait is overdue.
  Command wait();
  // Returns the error of the deployment's last step at home.
  std::optional<DeploymentFailure> find_failure() const;

  // The run ends any that is still open.
  Command begin(HomeRun run, std::vector<std::string> warnings = {}) const;
  // Returns the start of the run that the decision calls for, unless that has ended, or an empty command
  // before a repetition. Adds its error to the decision.
  std::optional<Command> finish(Decision& decision) const;
  // Returns the services that have returned to their newer versions.
  std::vector<std::string> list_returned_services() const;

 private:
  void describe_data(Decision& decision) const;
  Command store_progress(HomeProgress progress) const;
  std::optional<Command> repeat_undo(const Decision& decision) const;

  const TurnInput& input_;
  const StackDeployment& deployment_;
  DeploymentJudge& judge_;
  std::optional<Error> error_;     // of the last poll
  std::set<std::string> started_;  // the services with a container that has been started, in that poll
  bool is_refused_ = false, is_lost_ = false;
};

}  // namespace panal::stacks
