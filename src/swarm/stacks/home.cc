#include "swarm/stacks/home.h"

#include <fmt/core.h>

#include <algorithm>

#include "swarm/stacks/first_start.h"
#include "swarm/transport.h"

namespace panal::stacks {

ProjectHome make_project_home(const Node& node) {
  return {node.meta.id, node.description.machine_id, node.description.hostname};
}

// A machine that has joined again leaves its former node behind. Clones of a disk share their ID, so those
// must have the same host name too.
const Node* find_home_node(const Store& store, const ProjectHome& home) {
  const Node* recorded = store.node(home.node_id);
  if ((recorded && recorded->state == NodeState::kReady) || home.machine_id.empty()) return recorded;
  const WallTime since = recorded ? recorded->meta.created : WallTime{};
  std::vector<const Node*> successors;
  for (const auto& [id, node] : store.nodes)
    if (node.description.machine_id == home.machine_id && node.meta.created > since &&
        node.state == NodeState::kReady)
      successors.push_back(&node);
  if (successors.size() > 1)
    std::erase_if(successors,
                  [&home](const Node* node) { return node->description.hostname != home.hostname; });
  return successors.size() == 1 ? successors.front() : recorded;
}

std::vector<std::string> find_projects_at(const Store& store, const Node& node) {
  std::vector<std::string> projects;
  for (const auto& [name, history] : store.stacks)
    if (const RecordedHome* current = history.current_home(); history.home && current &&
                                                              !current->release.services.empty() &&
                                                              find_home_node(store, *history.home) == &node)
      projects.push_back(name);
  return projects;
}

std::string find_home_address(const Store& store, const Node& node, const std::string& own_id) {
  // A manager reaches its own address even if the host has lost that.
  return node.meta.id == own_id && !node.manager_address.empty()
             ? node.manager_address
             : peer_address(store.cluster.transport, node);
}

std::string scope_home_service(const StackHistory& history, const std::string& service) {
  return history.meta.id + "_" + service;
}

std::string name_for_user(const StackHistory& history, const std::string& scoped_name) {
  const std::string prefix = scope_home_service(history, "");
  return history.home && scoped_name.starts_with(prefix) ? scoped_name.substr(prefix.size()) : scoped_name;
}

const HomeService* find_home_service(const StackHistory& history, const std::string& scoped_name) {
  const RecordedHome* current = history.current_home();
  const std::string prefix = scope_home_service(history, "");
  return current && scoped_name.starts_with(prefix) ? current->release.find(scoped_name.substr(prefix.size()))
                                                    : nullptr;
}

bool is_one_time_at_home(const RecordedHome& recorded, const HomeService& service) {
  return service.must_complete || std::ranges::count(recorded.one_time, service.name) > 0;
}

const PriorService& find_prior_service(const HomeProgress& progress, const std::string& service) {
  static const PriorService kAbsent;
  return progress.prior && progress.prior->contains(service) ? progress.prior->at(service) : kAbsent;
}

bool stays_down(const StackDeployment& deployment, const std::string& service) {
  return deployment.undo && deployment.home.prior &&
         find_prior_service(deployment.home, service).condition == PriorService::Condition::kStopped;
}

std::string find_running_home_job(const StackHistory& history, const StackDeployment& deployment) {
  if (deployment.current_plan().restored_revision || !deployment.is_active()) return {};
  for (const auto& [name, verdict] : deployment.home.verdicts)
    if (verdict.state == HomeState::kJob) return scope_home_service(history, name);
  return {};
}

const HomeStep* find_next_home_step(const StackDeployment& deployment) {
  const std::optional<HomePlan>& plan = deployment.plan.home;
  const size_t begun = std::ranges::count(deployment.home.runs, HomeAction::kDeploy, &HomeRun::action);
  return plan && begun < plan->steps.size() ? &plan->steps[begun] : nullptr;
}

const RecordedHome* find_newer_home(const StackHistory& history, const StackDeployment& deployment) {
  const RecordedHome* current = history.current_home();
  const Revision* origin = current ? history.find(current->first_revision) : nullptr;
  const bool is_restored =
      origin && origin->cause == RevisionCause::kRollback && origin->deployment == deployment.id;
  return is_restored ? history.home_of(current->first_revision - 1) : nullptr;
}

static std::vector<std::string> list_services_not_in(const RecordedHome* from, const HomeRelease& other) {
  std::vector<std::string> names;
  if (from)
    for (const HomeService& service : from->release.services)
      if (!other.find(service.name)) names.push_back(service.name);
  return names;
}

std::vector<std::string> find_obsolete_at_home(const StackHistory& history,
                                               const StackDeployment& deployment) {
  const std::optional<HomeRelease>& planned = deployment.plan.home->release;
  return list_services_not_in(history.home_of(deployment.base_revision),
                              planned ? *planned : history.current_home()->release);
}

HomeRun make_restore_run(const StackHistory& history, const StackDeployment& deployment) {
  const RecordedHome* target =
      history.home_of(deployment.undo ? deployment.base_revision : *deployment.plan.restored_revision);
  const HomeRelease nothing;
  return {.action = HomeAction::kRestore,
          .services = list_services_not_in(target, nothing),
          .obsolete = list_services_not_in(history.current_home(), target ? target->release : nothing)};
}

std::vector<const HomeRun*> list_failed_attempts(const StackDeployment& deployment) {
  std::vector<const HomeRun*> attempts;
  for (const HomeRun& run : deployment.home.runs) {
    if (!attempts.empty() && attempts.back()->action != run.action) attempts.clear();
    if (!deployment.undo || run.action < HomeAction::kRestore || !run.has_ended()) continue;
    run.error.empty() ? attempts.clear() : attempts.push_back(&run);
  }
  return attempts;
}

bool is_undo_stuck(const StackDeployment& deployment) { return list_failed_attempts(deployment).size() > 1; }

std::string describe_undo_error(const StackDeployment& deployment) {
  if (!is_undo_stuck(deployment)) return deployment.undo_error;
  return fmt::format("{}; it is repeated for up to {} minutes",
                     list_failed_attempts(deployment).back()->error, kUndoRetryPeriod.count());
}

std::string name_open_run(const StackDeployment& deployment) {
  return deployment.home.open_run() ? deployment.id + "/" + std::to_string(deployment.home.runs.size()) : "";
}

static HomeOrder make_home_order(const StackHistory& history, const StackDeployment& deployment,
                                 const HomeRun& run) {
  const RecordedHome none;
  const RecordedHome& current = history.current_home() ? *history.current_home() : none;
  const RecordedHome* newer = find_newer_home(history, deployment);
  HomeOrder order{.project = history.meta.id,
                  .deployment = deployment.id,
                  .action = run.action,
                  .release = (run.action == HomeAction::kReturn && newer ? *newer : current).release,
                  .services = run.services,
                  .obsolete = run.obsolete};
  if (run.action < HomeAction::kRestore) return order;

  for (const HomeService& service : current.release.services)
    if (is_one_time_at_home(current, service))
      order.withheld.push_back(service.name);
    else if (run.action == HomeAction::kReturn && !stays_down(deployment, service.name))
      order.resumed.push_back(service.name);
  if (const std::string name = name_for_user(history, deployment.failure.service);
      name != deployment.failure.service)
    order.failed_service = name;
  return order;
}

HomeRequest make_home_request(const Store& store, const StackHistory& history,
                              const StackDeployment& deployment, const Node& node) {
  HomeRequest request{.project = history.meta.id,
                      .node_id = node.meta.id,
                      .run = name_open_run(deployment),
                      .swarm_id = store.cluster.meta.id,
                      .index = store.index,
                      .first_starts = list_first_starts(history, deployment)};
  if (const HomeRun* run = deployment.home.open_run())
    request.order = make_home_order(history, deployment, *run);
  return request;
}

}  // namespace panal::stacks
