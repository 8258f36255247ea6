// Judges the project's orders and results by the containers on the machines.
//
// - Every deployment ends. A sound release succeeds and a broken one is undone, unless the home loses power
//   or a fault lasts 20 seconds or more.
// - After a success or a verified undo, the containers and tasks of that release serve, no others remain, and
//   the history names the same images.
// - An undo starts no service that a person has stopped or removed, and its warning names those.
// - An undo outlasts a disk that is full for minutes, and lets a later deployment pass.
// - The home never carries out an order after a later one, and no service starts before its dependencies.
// - No rollback or undo runs a finished command, and a deployment removes an obsolete service only if it
//   succeeds.
// - A failure that no client has received is a problem, and all managers have the same store.
#pragma once
#include <list>

#include "sim/projects/project_client.h"

namespace panal::project_sim {

struct ProjectSubmission {
  std::unique_ptr<ProjectClient> client;
  std::set<DeploymentResult> expected;  // empty: any
  DeploymentResult result = DeploymentResult::kOpen;
  bool has_pruned = false;
};

class ProjectChecker {
 public:
  ProjectChecker(sim::Operator& user, Home home);
  ~ProjectChecker();

  // What should run, and the default target of a rollback. Each is unset while the checker cannot know it.
  std::optional<ProjectFile> working = ProjectFile(), previous;
  // The services of `working` that a person has stopped or removed. An undo must leave them so.
  std::set<std::string> stopped, removed;

  ProjectSubmission& submit(ProjectCommand command, std::set<DeploymentResult> expected);
  void run_by_hand(const std::string& service, const std::string& image);
  // In this round, a request may fail.
  void allow_outage() { has_outage_ = true; }
  void allow_any_result();
  // The leader may decide a result before it can notice that. settle() still checks the containers.
  void note_lost_containers() { has_lost_containers_ = true; }
  bool have_all_ended() const;
  // Waits for the round's commands, and returns the names of their results.
  std::vector<std::string> end_round();
  void drop_round() { (void)std::list(std::move(round_)); }
  // Waits until exactly the containers of `working` run.
  void settle();

  bool was_interrupted(const std::string& image) const {
    return started_.contains(image) && !finished_.contains(image);
  }
  // Returns what is wrong, or an empty string.
  std::string find_idle_service(const ProjectFile& file, const std::string& service) const;

 private:
  void expect(bool holds, const std::string& otherwise) const;
  void expect_none(const std::string& rule, const std::string& problem) const;
  ProjectSubmission* find_submission(const std::string& id);
  void observe();
  void check_order(const stacks::HomeOrder& order);
  void check_start(const stacks::HomeOrder& order, const ComposeContainer& container);
  void check_removal(const stacks::HomeOrder& order, const ComposeContainer& container);
  void check_task(const sim::Container& container, sim::ContainerEvent event);
  void check_dependencies(const std::string& service, const std::string& image);
  void judge(ProjectSubmission& submission);
  void check_release(const std::string& rule, const ProjectFile& file) const;
  void check_problems() const;
  std::string find_leftover(const ProjectFile& file) const;
  std::vector<const sim::Container*> list_running_tasks() const;

  sim::Operator& user_;
  sim::SimWorld& world_;
  const Home home_;
  const std::function<void(sim::SimNode&)> on_event_;
  std::list<ProjectSubmission> round_;
  int submitted_ = 0;
  bool has_outage_ = false, has_lost_containers_ = false, may_have_leftovers_ = false;
  uint64_t observed_index_ = 0, last_order_index_ = 0;
  std::map<std::string, uint64_t> order_indexes_;  // when each was committed
  std::set<std::string> finished_, started_;       // images
};

}  // namespace panal::project_sim
