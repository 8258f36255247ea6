#include "store/home_record.h"

#include <algorithm>

#include "store/stack_revisions.h"

namespace panal {

void record_project_start(StackHistory& history, const ProjectStart& start, WallTime time) {
  history.home = start.home;
  history.is_swarm_project = !start.home;
  if (!start.present) return;
  RecordedHome present{*start.present};
  if (const RecordedHome* current = history.current_home()) present.one_time = current->one_time;
  history.revisions.push_back(
      {.number = history.latest() + 1,
       .time = time,
       .cause = history.revisions.empty() ? RevisionCause::kExisting : RevisionCause::kUpdate});
  set_home_release(history, std::move(present));
  drop_old_revisions(history);
}

std::optional<RecordedHome> find_ordered_release(const StackHistory& history, const Command& command) {
  const DeploymentTransition& transition = *command.transition;
  const StackDeployment* deployment = history.active_deployment();
  if (!deployment || deployment->id != transition.id || transition.state < deployment->state ||
      !deployment->plan.home || !transition.home ||
      transition.home->runs.size() <= deployment->home.runs.size())
    return std::nullopt;

  const HomeAction action = transition.home->runs.back().action;
  if (action == HomeAction::kRestore) {
    const RecordedHome* earlier = history.home_of(
        deployment->undo ? deployment->base_revision : deployment->plan.restored_revision.value_or(0));
    return earlier ? RecordedHome{.release = earlier->release, .one_time = earlier->one_time}
                   : RecordedHome();
  }
  if (action != HomeAction::kDeploy || !deployment->plan.home->release) return std::nullopt;
  RecordedHome next{*deployment->plan.home->release};
  if (const RecordedHome* current = history.current_home()) next.one_time = current->one_time;
  std::erase_if(next.one_time, [&next](const std::string& name) { return !next.release.find(name); });
  return next;
}

bool refresh_home_release(StackHistory& history, const HomeRelease& release) {
  const RecordedHome* current = history.current_home();
  if (!current || current->release.services != release.services ||
      current->release.content != release.content)
    return false;
  history.home_releases.back().release.origin = release.origin;
  return true;
}

void set_home_release(StackHistory& history, RecordedHome recorded) {
  if (const RecordedHome* current = history.current_home()) {
    if (current->first_revision == history.latest())
      history.home_releases.pop_back();
    else
      history.home_releases.back().last_revision = history.latest() - 1;
  }
  recorded.first_revision = history.latest();
  history.home_releases.push_back(std::move(recorded));
}

static void set_one_time(RecordedHome& recorded, const std::string& service, bool is_one_time) {
  std::erase(recorded.one_time, service);
  if (is_one_time && recorded.release.find(service)) recorded.one_time.push_back(service);
}

void record_home_progress(StackHistory& history, HomeProgress progress) {
  StackDeployment& deployment = history.deployments.back();
  if (!deployment.plan.home) return;
  // A command that has outlasted its monitor period has passed for a server until now.
  if (!deployment.home.prior && progress.prior && history.current_home())
    for (const auto& [name, prior] : *progress.prior)
      if (prior.condition == PriorService::Condition::kFinished)
        set_one_time(history.home_releases.back(), name, true);
  if (!progress.runs.empty()) deployment.plan.home->release.reset();
  deployment.home = std::move(progress);
}

bool interrupt_home_prune(StackDeployment& deployment, const std::string& reason, WallTime time) {
  if (!deployment.home.find_run(HomeAction::kPrune)) return false;
  if (deployment.home.open_run()) {
    deployment.home.runs.back().ended = time;
    deployment.home.runs.back().error = reason;
  }
  return true;
}

void conclude_home_progress(StackHistory& history, StackDeployment& deployment) {
  if (!deployment.plan.home) return;
  if (history.current_home() && !deployment.home.runs.empty()) {
    RecordedHome& current = history.home_releases.back();
    current.containers.clear();
    for (auto& [name, verdict] : deployment.home.verdicts) {
      if (verdict.state == HomeState::kServing || verdict.state == HomeState::kFinished)
        set_one_time(current, name, verdict.state == HomeState::kFinished);
      std::ranges::move(std::exchange(verdict.containers, {}), std::back_inserter(current.containers));
    }
    std::ranges::sort(current.containers);
  }
  deployment.plan.home = HomePlan();
  deployment.home.prior.reset();
  // The result says whether the data has returned.
  std::erase_if(deployment.home.runs,
                [](const HomeRun& run) { return run.data == DataOutcome() || !run.error.empty(); });
}

}  // namespace panal
