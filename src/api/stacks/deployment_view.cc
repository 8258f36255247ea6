#include "api/stacks/deployment_view.h"

#include "api/access/gate.h"
#include "swarm/stacks/home.h"
#include "swarm/stacks/progress.h"
#include "swarm/stacks/undo.h"
#include "swarm/verdict/findings.h"

namespace panal::stacks {

JsonObject deployment_json(const StackDeployment& deployment, const access::Rights& rights) {
  const bool may_read_logs = !rights.is_limited() || !rights.sees_all_stacks();
  JsonObject out{{"ID", deployment.id},
                 {"Mode", name_of(deployment.mode)},
                 {"State", name_of(deployment.state)},
                 {"User", deployment.user},
                 {"Started", rfc3339(deployment.started)},
                 {"Base", deployment.base_revision},
                 {"Applied", deployment.applied_steps},
                 {"Prune", json_array(deployment.plan.pruned)},
                 {"Message", deployment.failure.message},
                 {"FailedService", deployment.failure.service},
                 {"FailedTask", deployment.failure.task_id},
                 {"Output", may_read_logs ? deployment.failure.output.value_or("") : ""},
                 {"Warnings", json_array(deployment.warnings)},
                 {"UndoError", describe_undo_error(deployment)}};
  if (deployment.result != DeploymentResult::kNone) out["Result"] = name_of(deployment.result);
  if (is_undo_stuck(deployment)) out["Result"] = name_of(DeploymentResult::kFailed);
  if (deployment.plan.home) out["HasHome"] = true;
  if (std::ranges::any_of(deployment.home.runs,
                          [](const HomeRun& run) { return !run.data.with_data.empty(); }))
    out["HasReturnedData"] = true;
  if (const auto& restored = deployment.current_plan().restored_revision) out["Restores"] = *restored;
  return out;
}

std::string deployment_version(const StackDeployment& deployment, const access::Rights& rights) {
  return std::to_string(std::hash<std::string>()(dump(deployment_json(deployment, rights))));
}

static bool shows_progress(const StackDeployment& deployment, const std::string& selected_id) {
  return selected_id.empty() ? deployment.is_open() : deployment.id == selected_id;
}

using ReportsByService = std::map<std::string, TaskReports>;  // by ID

// Asks the leader for the reports that describe_progress() reads. Without a response, a service is missing.
static Task<ReportsByService> fetch_reports(ApiDeps& deps, ManagerPtr manager, std::string stack,
                                            std::string id) {
  const Store& store = manager->store();
  std::set<std::string> service_ids;
  const ReadReports note_service = [&service_ids](const Service& service) {
    service_ids.insert(service.meta.id);
    return TaskReports();
  };
  if (const auto history = store.stacks.find(stack); history != store.stacks.end())
    for (const StackDeployment& deployment : history->second.deployments)
      if (shows_progress(deployment, id))
        describe_progress(store, history->second, deployment, note_service, deps.loop.wall_now());

  ReportsByService reports;
  for (const std::string& service_id : service_ids) {
    WorkloadFindings findings = co_await manager->findings().find({.service_id = service_id});
    if (findings.source != WorkloadFindings::Source::kLeader) break;
    reports[service_id] = {std::move(findings.ports[service_id]), findings.has_unconfirmed_task};
  }
  co_return reports;
}

static void add_progress(const std::map<std::string, ServiceProgress>& services, JsonObject& entry) {
  JsonObject texts;
  JsonArray pending;
  for (const auto& [name, progress] : services) {
    texts[name] = progress.text;
    if (progress.is_pending) pending.emplace_back(name);
  }
  entry["Progress"] = std::move(texts);
  entry["Pending"] = std::move(pending);
}

static void add_jobs(const Store& store, const StackHistory& history, const StackDeployment& deployment,
                     WallTime now, JsonObject& entry) {
  if (deployment.is_active() && !deployment.stops_jobs)
    if (const std::string job = name_running_job(store, history, now); !job.empty())
      entry["RunningJob"] = job;
  if (deployment.is_open())
    if (const Service* job = find_awaited_job(store, history, deployment))
      entry["AwaitedJob"] = job->spec.name;
}

Task<JsonArray> describe_deployments(ApiDeps& deps, ManagerPtr manager, const ApiUser* user,
                                     std::string stack, std::string id) {
  const ReportsByService reports = co_await fetch_reports(deps, manager, stack, id);
  const ReadReports read_fetched = [&reports](const Service& service) {
    const auto found = reports.find(service.meta.id);
    return found == reports.end() ? TaskReports{.has_unconfirmed_task = true} : found->second;
  };
  const Store& store = manager->store();
  const access::Rights rights = rights_of(deps, user);
  const WallTime now = deps.loop.wall_now();
  JsonArray list;
  const auto history = store.stacks.find(stack);
  if (history == store.stacks.end()) co_return list;
  for (const StackDeployment& deployment : history->second.deployments) {
    if (!id.empty() && deployment.id != id) continue;
    JsonObject entry = deployment_json(deployment, rights);
    if (!id.empty()) entry["Version"] = deployment_version(deployment, rights);
    entry["HasDisplaced"] = std::ranges::any_of(
        deployment.plan.displaced, [&store](const std::string& service) { return !store.service(service); });
    add_jobs(store, history->second, deployment, now, entry);
    add_progress(shows_progress(deployment, id)
                     ? describe_progress(store, history->second, deployment, read_fetched, now)
                     : std::map<std::string, ServiceProgress>(),
                 entry);
    list.push_back(std::move(entry));
  }
  co_return list;
}

}  // namespace panal::stacks
