#include "swarm/stacks/progress.h"

#include <algorithm>

#include "base/text.h"
#include "swarm/stacks/home_progress.h"
#include "swarm/stacks/result.h"
#include "swarm/stacks/steps.h"

namespace panal::stacks {

static std::string describe_pending_step(const Store& store, const StackHistory& history,
                                         const DeploymentStep& step) {
  const Service* current = find_stack_service(store, history.meta.id, step.service.spec.name);
  if (current && has_run_in_progress(store, *current)) return "its previous run has not finished";
  if (const ClusterTask* writer = find_departing_writer(store, step.service.spec))
    return "waiting for " + name_for_user(history, writer->service_name) + " to stop";
  std::vector<std::string> names;
  for (const StepDependency& dependency : step.dependencies)
    if (!dependency.is_order_only) names.push_back(name_for_user(history, dependency.service));
  return names.empty() ? "queued" : "waiting for " + join(names, ", ");
}

std::map<std::string, ServiceProgress> describe_progress(const Store& store, const StackHistory& history,
                                                         const StackDeployment& deployment,
                                                         const ReadReports& read_reports, WallTime now) {
  const auto describe = [](const Judgment& judgment) {
    return judgment.has_failed() ? "failed" : judgment.status;
  };
  std::map<std::string, ServiceProgress> progress;
  for (const DeploymentStep& step : deployment.pending_steps())
    progress[step.service.spec.name] = {describe_pending_step(store, history, step), true};
  if (const std::optional<HomePlan>& home = deployment.current_plan().home)
    for (const HomeStep& step : home->steps)
      for (const std::string& service : step.services)
        progress[scope_home_service(history, service)] = {"queued", true};
  for (const auto& [service, verdict] : deployment.home.verdicts) {
    const std::string name = scope_home_service(history, service);
    const Judgment judgment = to_judgment(history, service, verdict, Goal::kStart);
    progress[name] = {describe(judgment), !judgment.is_verified()};
  }
  // As in a term that has just begun, no deadline applies.
  DeploymentJudge judge(store, history, deployment, read_reports, now, /*term_start=*/now);
  for (const std::string& name : judge.written_services()) {
    const Service* service = find_stack_service(store, history.meta.id, name);
    if (!service) {
      progress[name] = {"removed", true};
      continue;
    }
    const Judgment judgment = judge.judge_member(*service);
    const bool is_monitored = judgment.is_open() && judgment.awaiting == Awaiting::kMonitor;
    progress[name] = {describe(judgment), !judgment.is_verified() && !is_monitored};
    if (judge.is_rolled_back(*service))
      progress[name].text = judgment.is_verified() ? "rolled back" : "rolling back; " + describe(judgment);
  }
  return progress;
}

const Service* find_awaited_job(const Store& store, const StackHistory& history,
                                const StackDeployment& deployment) {
  if (!deployment.is_open() || deployment.undo || deployment.stops_jobs) return nullptr;
  std::vector<std::string> names = deployment.plan.judged;
  for (const DeploymentStep& step : deployment.plan.steps) names.push_back(step.service.spec.name);
  for (const std::string& name : names)
    if (const Service* service = find_stack_service(store, history.meta.id, name);
        service && has_run_in_progress(store, *service))
      return service;
  return nullptr;
}

}  // namespace panal::stacks
