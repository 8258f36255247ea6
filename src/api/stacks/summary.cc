#include "api/stacks/summary.h"

#include <algorithm>

#include "api/access/gate.h"
#include "api/status/workloads.h"
#include "git/report.h"
#include "node/swarm_node.h"
#include "swarm/stacks/home.h"

namespace panal::stacks {

namespace {

struct ProjectRow {
  std::string_view kind = "compose";
  std::string node_id = {}, node = {};
  const StackDeployment* deployment = nullptr;
  const GitProjectStatus* git = nullptr;
  std::vector<const WorkloadVerdict*> workloads = {};
  std::vector<SiteStatus> sites = {};
};
// By name, and for a project that Compose runs also by the ID of its node.
using ProjectRows = std::map<std::pair<std::string, std::optional<std::string>>, ProjectRow>;

void add_deployed_rows(const Store& store, ProjectRows& rows) {
  for (const auto& [name, history] : store.stacks) {
    if (!history.has_services() && !history.active_deployment()) continue;
    ProjectRow& row = rows[{name, std::nullopt}];
    row.kind = history.home ? "project" : "stack";
    row.deployment = history.find_deployment(history.last_deployment_id());
    if (!history.home) continue;
    const Node* node = find_home_node(store, *history.home);
    row.node_id = node ? node->meta.id : "";
    row.node = node ? node->description.hostname : history.home->hostname;
  }
}

// Returns the rows by the names that their sites have in SiteStatus::workload, up to any slash.
std::multimap<std::string, ProjectRow*> add_workloads(const StatusReport& status, ProjectRows& rows) {
  std::multimap<std::string, ProjectRow*> by_source;
  std::set<const ProjectRow*> with_containers;
  for (const WorkloadVerdict& workload : status.workloads) {
    if (workload.group.empty()) continue;
    const bool is_container = workload.type == WorkloadType::kContainer;
    auto row = rows.find({workload.group, std::nullopt});
    if (is_container && (row == rows.end() || row->second.node_id != workload.node_id))
      row = rows.try_emplace({workload.group, workload.node_id}, "compose", workload.node_id, workload.node)
                .first;
    else if (row == rows.end())
      row = rows.try_emplace({workload.group, std::nullopt}, "stack").first;
    row->second.workloads.push_back(&workload);
    if (!is_container)
      by_source.emplace(workload.name, &row->second);
    else if (with_containers.insert(&row->second).second)
      by_source.emplace(workload.group + "/", &row->second);
  }
  return by_source;
}

void add_sites(const StatusReport& status, const std::multimap<std::string, ProjectRow*>& by_source) {
  for (const SiteStatus& site : status.sites) {
    const size_t slash = site.workload.find('/');
    const auto [first, last] = by_source.equal_range(
        slash == std::string::npos ? site.workload : site.workload.substr(0, slash + 1));
    for (auto owner = first; owner != last; ++owner) owner->second->sites.push_back(site);
  }
}

// A project has the first of these states that one of its workloads has.
constexpr WorkloadState kProjectStates[] = {WorkloadState::kFailing, WorkloadState::kWaiting,
                                            WorkloadState::kUnknown, WorkloadState::kStarting,
                                            WorkloadState::kWorking, WorkloadState::kStopped};

void add_project_state(const ProjectRow& row, JsonObject& out) {
  uint64_t working = 0, desired = 0;
  for (const WorkloadVerdict* workload : row.workloads) {
    working += workload->working;
    desired += workload->desired;
  }
  const auto worst = std::ranges::min_element(row.workloads, {}, [](const WorkloadVerdict* workload) {
    return std::ranges::find(kProjectStates, workload->state);
  });
  WorkloadState state =
      row.git && row.git->needs_attention() ? WorkloadState::kFailing : WorkloadState::kUnknown;
  if (worst != row.workloads.end()) state = (*worst)->state;
  const bool has_cause = worst != row.workloads.end() && needs_attention(state) && !(*worst)->message.empty();
  out.insert({{"State", name_of(state)},
              {"Message", has_cause ? (*worst)->name + ": " + (*worst)->message : ""},
              {"Working", working},
              {"Desired", desired}});
}

JsonObject describe_project_row(const std::string& name, const ProjectRow& row, const GitStatus& git) {
  JsonObject out{{"Name", name},
                 {"Kind", row.kind},
                 {"NodeID", row.node_id},
                 {"Node", row.node},
                 {"Sites", to_json(row.sites)}};
  add_project_state(row, out);
  if (const StackDeployment* deployment = row.deployment)
    out["Deployment"] = JsonObject{{"ID", deployment->id},
                                   {"State", name_of(deployment->state)},
                                   {"Result", name_of(deployment->result)},
                                   {"Started", rfc3339(deployment->started)},
                                   {"User", deployment->user},
                                   {"Message", deployment->failure.message}};
  if (!row.git) return out;
  const auto source = std::ranges::find(git.sources, row.git->source, &GitSourceStatus::id);
  out["Git"] = JsonObject{
      {"Source", row.git->source},        {"Address", source == git.sources.end() ? "" : source->address},
      {"Directory", row.git->directory},  {"Commit", row.git->commit},
      {"State", name_of(row.git->state)}, {"Message", row.git->message}};
  return out;
}

}  // namespace

Task<Result<>> handle_project_summary(ApiDeps& deps, Call& call) {
  StatusReport status;
  (void)co_await collect_workloads_and_sites(deps, status);  // The rows have all that is needed.
  const GitStatus git = git::read_status(*deps.git).value_or(GitStatus{});
  const access::Rights rights = rights_of(deps, call.user);
  ProjectRows rows;
  if (const ManagerPtr manager = deps.swarm.manager()) add_deployed_rows(manager->store(), rows);
  add_sites(status, add_workloads(status, rows));
  for (const GitProjectStatus& project : git.projects) {
    if (!rights.sees(project.stack)) continue;
    // Several directories may have the name, and only one has deployed it.
    ProjectRow& row = rows.try_emplace({project.name, std::nullopt}, "project").first->second;
    if (!row.git || !project.stack.empty()) row.git = &project;
  }

  const std::string selected = call.request().param("name");
  JsonArray projects;
  for (const auto& [key, row] : rows) {
    const auto& [name, plain_node] = key;
    if ((!selected.empty() && name != selected) ||
        !(plain_node ? rights.sees_all_stacks() : rights.sees(name)))
      continue;
    JsonObject entry = describe_project_row(name, row, git);
    if (!selected.empty()) {
      JsonArray& workloads = entry["Workloads"].emplace_array();
      for (const WorkloadVerdict* workload : row.workloads) workloads.push_back(to_json(*workload));
    }
    projects.push_back(std::move(entry));
  }
  co_return co_await call.reply_json(
      200, JsonObject{{"Projects", std::move(projects)}, {"OmittedWorkloads", status.omitted_workloads}});
}

}  // namespace panal::stacks
