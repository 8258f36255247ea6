// Decides the result of a deployment from the judgments of its services. Every client that waits gets this
// result. The code does no I/O and keeps no state, so a new leader decides the same.
#pragma once
#include "swarm/stacks/judge.h"

namespace panal::stacks {

// A deployment fails once nothing has made progress for this long, which outlasts the failover of a volume
// and the restart of a daemon.
constexpr Duration kProgressTimeout = std::chrono::minutes(7);
// The limit for a task that gets no node, and for a service that was already down.
constexpr Duration kShortTimeout = std::chrono::seconds(30);
// A new leader enforces neither limit until the nodes have had this long to report.
constexpr Duration kTermGrace = std::chrono::minutes(1);

struct Decision {
  DeploymentResult result = DeploymentResult::kOpen;
  DeploymentFailure failure = {};
  // The release is at fault, and not an unchanged service that was down or another request's write.
  bool calls_for_undo = false;
  std::vector<std::string> returning = {};  // the services that return to their newer versions
  std::vector<std::string> warnings = {};
  std::vector<std::string> returning_at_home = {};  // by their names in the file
};

// Judges one deployment in one state of the store.
class DeploymentJudge {
 public:
  DeploymentJudge(const Store& store, const StackHistory& history, const StackDeployment& deployment,
                  ReadReports read_reports, WallTime now, WallTime term_start);

  // For a deployment that has written all services, or has stopped.
  Decision decide_result();
  // Returns a failure that calls for an undo among the services that it has changed so far.
  std::optional<DeploymentFailure> find_early_failure();
  Judgment judge_dependency(const StepDependency& dependency);
  // Without `goal`, it uses that of the result. Both apply the deadlines.
  Judgment judge_member(const Service& service, std::optional<Goal> goal = {});
  Judgment with_deadlines(Judgment judgment, const std::string& service);

  // The names of the services that decide the result, as far as they are written.
  std::vector<std::string> written_services() const;
  // Whether the swarm has rolled back this deployment's update of the service.
  bool is_rolled_back(const Service& service) const;

  // These three are about the judgments so far.
  bool has_seen_wait() const { return has_seen_wait_; }
  // Returns the deadline that the deployment should have. It differs from the stored one about once a minute.
  WallTime next_deadline() const;
  std::optional<WallTime> next_monitor_end() const { return next_monitor_end_; }

 private:
  struct Member;
  bool is_changed(const std::string& name) const;
  bool is_replaced(const Service& service) const;
  std::vector<Member> judge_members();
  void add_home_members(std::vector<Member>& members);
  Decision decide_forward(const std::vector<Member>& members) const;
  Decision decide_going_back(const std::vector<Member>& members) const;
  Decision decide_stopped();
  Decision succeed(const std::vector<Member>& members) const;
  bool has_timed_out() const;

  const Store& store_;
  const StackHistory& history_;
  const StackDeployment& deployment_;
  const DeploymentPlan& plan_;  // the current one
  const ReadReports read_reports_;
  const WallTime now_, term_start_;
  const std::set<std::string> must_complete_;
  std::set<std::string> changed_;
  // A task may fail for want of another service, such as its database. So failures count only from the start
  // of the last new task, and those of unchanged services from the end of its monitor period.
  WallTime started_, settled_;
  WallTime deadline_;
  bool has_seen_wait_ = false, has_seen_progress_ = false;
  std::optional<WallTime> next_monitor_end_;
};

}  // namespace panal::stacks
