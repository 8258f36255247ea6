#include "manager/project_findings.h"

#include <algorithm>
#include <array>
#include <ranges>

#include "model/cluster_state.h"
#include "swarm/stacks/home.h"

namespace panal {

// A deployment or a restore polls the home itself, so it can end before the node's facts reach the leader.
static constexpr Duration kHomeFactsDelay = std::chrono::seconds(5);

const RecordedHome* find_settled_home(const StackHistory& history, WallTime now) {
  if (!has_elapsed(now, history.meta.updated, kHomeFactsDelay)) return nullptr;
  const RecordedHome* current = history.home ? history.current_home() : nullptr;
  const auto is_recent = [now](const StackDeployment& deployment) {
    return deployment.is_open() || !has_elapsed(now, deployment.state_changed, kHomeFactsDelay);
  };
  if (!current || std::ranges::any_of(history.deployments, is_recent)) return nullptr;

  // A deployment that has ended early has not seen all services.
  uint64_t expected_count = 0;
  for (const HomeService& service : current->release.services) expected_count += service.replicas;
  return current->containers.size() < expected_count ? nullptr : current;
}

// Returns the last deployment that has changed the home or may still do so, or null.
static const StackDeployment* find_last_deployment_at_home(const StackHistory& history) {
  for (const StackDeployment& deployment : std::views::reverse(history.deployments))
    if (deployment.is_open() || !deployment.home.verdicts.empty()) return &deployment;
  return nullptr;
}

static bool has_left_unfinished(const StackDeployment& deployment, const std::string& service) {
  const auto verdict = deployment.home.verdicts.find(service);
  const HomeState state =
      verdict == deployment.home.verdicts.end() ? HomeState::kWaiting : verdict->second.state;
  const bool has_failed = deployment.result == DeploymentResult::kFailed || stacks::is_undo_stuck(deployment);
  return has_failed && state != HomeState::kServing && !stacks::stays_down(deployment, service);
}

// The facts lack a container that has never started, and a finished command's container may be pruned.
static bool lacks_container(const StackHistory& history, const HomeService& service, const NodeFacts& facts) {
  const uint64_t count = std::ranges::count_if(facts.containers, [&](const ContainerFacts& container) {
    return container.project == history.meta.id && container.service == service.name;
  });
  return count < service.replicas && facts.omitted_containers == 0 &&
         !stacks::is_one_time_at_home(*history.current_home(), service);
}

static std::optional<ContainerFacts> find_changed_container(const StackHistory& history,
                                                            const HomeService& service,
                                                            const NodeFacts& facts) {
  ContainerFacts changed{.project = history.meta.id, .service = service.name};
  for (const ContainerFacts& container : facts.containers)
    if (container.project == changed.project && container.service == service.name &&
        !std::ranges::binary_search(history.current_home()->containers, container.id))
      changed.id = container.id;
  // An undo creates a stopped service's container without starting it.
  const StackDeployment* last = find_last_deployment_at_home(history);
  const bool was_started = !last || (!last->undo && !has_left_unfinished(*last, service.name));
  const bool is_removed = was_started && lacks_container(history, service, facts);
  return is_removed || !changed.id.empty() ? std::optional(std::move(changed)) : std::nullopt;
}

static std::optional<ContainerFacts> find_running_copy(const std::string& project,
                                                       const RecordedHome& recorded, const NodeFacts& facts) {
  constexpr std::array kRunning = {ContainerStatus::kStarting, ContainerStatus::kRunning,
                                   ContainerStatus::kUnhealthy, ContainerStatus::kPaused,
                                   ContainerStatus::kRestarting};
  for (const ContainerFacts& container : facts.containers)
    if (container.project == project && recorded.release.find(container.service) &&
        std::ranges::count(kRunning, container.status) > 0)
      return ContainerFacts{.id = container.id, .project = project, .service = container.service};
  return std::nullopt;
}

void add_changed_containers(const Store& store, const ReportedFacts& facts, WallTime now,
                            WorkloadFindings& findings) {
  const size_t limit = findings.containers.size() + kMaxHomeServices;
  for (const auto& [project, history] : store.stacks) {
    const RecordedHome* recorded = find_settled_home(history, now);
    const Node* node = recorded ? stacks::find_home_node(store, *history.home) : nullptr;
    const NodeFacts* reported = node ? facts.of(node->meta.id) : nullptr;
    if (!reported || !facts.is_current(node->meta.id)) continue;
    const auto add = [&](const Node& at, std::optional<ContainerFacts> found) {
      if (found && findings.containers.size() < limit)
        findings.containers.push_back(
            {.node_id = at.meta.id, .node = display_name(at), .facts = std::move(*found)});
    };
    for (const HomeService& service : recorded->release.services)
      add(*node, find_changed_container(history, service, *reported));
    for (const auto& [id, other] : store.nodes)
      if (&other != node && facts.of(id) && facts.is_current(id))
        add(other, find_running_copy(project, *recorded, *facts.of(id)));
  }
}

void add_unstarted_containers(const Store& store, const ReportedFacts& facts, WallTime now,
                              WorkloadFindings& findings) {
  const size_t limit = findings.containers.size() + kMaxHomeServices;
  for (const auto& [project, history] : store.stacks) {
    const StackDeployment* last =
        history.home && history.current_home() ? find_last_deployment_at_home(history) : nullptr;
    if (!last || !has_elapsed(now, last->state_changed, kHomeFactsDelay)) continue;
    const Node* node = stacks::find_home_node(store, *history.home);
    const NodeFacts* reported = node ? facts.of(node->meta.id) : nullptr;
    if (!reported || !facts.is_current(node->meta.id)) continue;
    for (const HomeService& service : history.current_home()->release.services)
      if (has_left_unfinished(*last, service.name) && lacks_container(history, service, *reported) &&
          findings.containers.size() < limit)
        findings.containers.push_back({.node_id = node->meta.id,
                                       .node = display_name(*node),
                                       .facts = {.name = project + "/" + service.name,
                                                 .image = service.image,
                                                 .project = project,
                                                 .service = service.name,
                                                 .status = ContainerStatus::kNotStarted}});
  }
}

}  // namespace panal
