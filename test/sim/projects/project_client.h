// One command of a user: `panal deploy`, `stack rollback` or `stack rm`. It makes the calls of the real
// client and of the HTTP handlers, and checks nothing.
#pragma once
#include "sim/alerts/operator.h"
#include "sim/projects/home_machine.h"

namespace panal::project_sim {

// The node that the project is deployed to.
struct Home {
  sim::SimNode& node;
  HomeMachine& machine;
};

struct ProjectCommand {
  enum class Kind { kDeploy, kRollback, kRemove };
  Kind kind = Kind::kDeploy;
  ProjectFile file = {};  // for kRollback: the one that it should return to
  Duration timeout = {};  // 0: none
  bool waits = true;      // for the result
};

class ProjectClient {
 public:
  // Starts at once.
  ProjectClient(sim::Operator& user, Home home, std::string id, ProjectCommand command);
  // Runs the world until its request has ended.
  ~ProjectClient();

  const std::string id;
  const ProjectCommand command;

  bool is_accepted() const { return is_accepted_ || has_exited(); }
  bool has_exited() const { return scope_.size() == 0; }
  bool has_received_result() const { return has_received_result_; }
  // It is empty unless a request has failed.
  const std::string& error() const { return error_; }
  // The index at which `stack rm` has ended the deployment in progress, or 0.
  uint64_t removal_index() const { return removal_index_; }
  const StackDeployment* find_deployment() const;

 private:
  Task<void> run();
  Task<Result<>> deploy();
  Task<Result<std::string>> wait_for_turn();
  Task<Result<>> hand_over(std::string predecessor);
  std::optional<HomeRelease> capture_present(const StackHistory& history) const;
  Task<Result<>> remove();
  Task<Result<>> remove_containers(stacks::HomeRequest request);
  Task<Result<>> send(sim::Operator::Request request);
  Task<Result<>> pause();

  sim::Operator& user_;
  const Home home_;
  std::string error_;
  uint64_t removal_index_ = 0;
  bool is_accepted_ = false, has_received_result_ = false, is_stopped_ = false;
  Scope scope_;
};

}  // namespace panal::project_sim
