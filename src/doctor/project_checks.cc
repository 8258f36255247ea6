#include "doctor/project_checks.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "doctor/node_checks.h"
#include "manager/project_findings.h"
#include "model/cluster_state.h"
#include "swarm/stacks/home.h"

namespace panal {

// A machine that has joined again and is down has the problem of its node.
static bool has_lost_home(const Store& store, const StackHistory& history) {
  const RecordedHome* current = history.home ? history.current_home() : nullptr;
  if (!current || current->release.services.empty() || stacks::find_home_node(store, *history.home))
    return false;
  return history.home->machine_id.empty() || std::ranges::none_of(store.nodes, [&history](const auto& entry) {
           return entry.second.state != NodeState::kReady &&
                  entry.second.description.machine_id == history.home->machine_id;
         });
}

static Problem lost_home_problem(const StackHistory& history) {
  const std::string& project = history.meta.id;
  return {
      .kind = ProblemKind::kProjectHome,
      .message = fmt::format("The home of the project {}, node {}, is no longer in the swarm.", project,
                             history.home->hostname),
      .fix = fmt::format(
          "Let that machine join again, or restore it on another node with `panal backup restore --node {} "
          "--to-node NODE`. Without a backup, copy the project's data to a node, and run `panal deploy "
          "--node NODE`. To give the project up, run `panal stack rm {}`.",
          shell_quote(history.home->hostname), shell_quote(project)),
      .commands = {"panal node ls"},
      .object = "stack/" + project};
}

static void report_other_copies(const std::string& project, const Node& home,
                                const WorkloadFindings& findings, DoctorReport& report) {
  std::vector<std::string> nodes;
  for (const NodeContainer& container : findings.containers)
    if (container.facts.project == project && container.facts.status == ContainerStatus::kUnknown &&
        container.node_id != home.meta.id)
      nodes.push_back(container.node);
  if (nodes.empty()) return;
  report.problems.push_back(
      {.kind = ProblemKind::kProjectHome,
       .message = fmt::format("The project {} has its home on {}, but also runs on {}, with other data. "
                              "Deployments update only the home.",
                              project, display_name(home), list_first_names(nodes)),
       .fix =
           fmt::format("On {}, run `panal compose -p {} down`. The data stays there: copy out what the home "
                       "lacks, and then remove it.",
                       list_first_names(nodes), shell_quote(project)),
       .commands = {"panal stack ps " + shell_quote(project)},
       .object = "stack/" + project});
}

// A node that leaves the swarm disconnects its containers from the overlays, and keeps them running.
static bool has_left_overlays(const Store& store, const StackHistory& history, const Node& home) {
  const WallTime deployed =
      history.deployments.empty() ? history.revisions.back().time : history.deployments.back().started;
  if (home.meta.created <= deployed) return false;

  std::set<std::string> overlays;
  for (const auto& [name, recorded] : history.specs_of(history.latest()))
    for (const NetworkAttachment& attachment : recorded->spec.task.networks)
      if (const ClusterNetwork* network = store.network(attachment.target);
          network && network->network.name.ends_with("_swarm"))
        overlays.insert(attachment.target);
  for (const std::string& id : store.indexes.tasks_by_node(home.meta.id))
    for (const auto& joined : store.task(id)->networks)
      if (is_attachment(*store.task(id)) && overlays.contains(joined.network_id)) return false;
  return !overlays.empty();
}

static Problem changed_project_problem(const std::string& project, const Node& home, std::string message) {
  return {
      .kind = ProblemKind::kProjectChanged,
      .message = std::move(message),
      .fix = fmt::format("Run `panal deploy` in the project's directory. If the project is not needed, run "
                         "`panal stack rm {}`.",
                         shell_quote(project)),
      .commands = {"panal stack ps " + shell_quote(project)},
      .node = display_name(home),
      .object = "stack/" + project};
}

static void report_changed_project(const StackHistory& history, const Node& node,
                                   const std::set<std::string>& services, DoctorReport& report) {
  const std::string& project = history.meta.id;
  const bool has_swarm_services =
      history.count_services(history.latest()) > history.current_home()->release.services.size();
  const std::string message = fmt::format(
      "Containers of the project {} on {} were added, replaced or removed outside a deployment: {}. {}",
      project, display_name(node), list_first_names({services.begin(), services.end()}),
      has_swarm_services ? "Its swarm services cannot reach a container that Compose has created."
                         : "Its history lacks that change.");
  (has_swarm_services ? report.problems : report.hints)
      .push_back(changed_project_problem(project, node, message));
}

void check_projects(const Store& store, const WorkloadFindings& findings, WallTime now,
                    DoctorReport& report) {
  for (const auto& [project, history] : store.stacks) {
    if (has_lost_home(store, history)) report.problems.push_back(lost_home_problem(history));
    const RecordedHome* recorded = find_settled_home(history, now);
    const Node* node = recorded ? stacks::find_home_node(store, *history.home) : nullptr;
    if (!node || node->state != NodeState::kReady) continue;

    report_other_copies(project, *node, findings, report);

    // The findings may be older than the store, and also have failing containers.
    std::set<std::string> services;
    for (const NodeContainer& container : findings.containers) {
      const ContainerFacts& facts = container.facts;
      if (facts.project != project || container.node_id != node->meta.id || is_unstarted_service(facts))
        continue;
      if (recorded->release.find(facts.service) &&
          !std::ranges::binary_search(recorded->containers, facts.id))
        services.insert(facts.service);
    }
    if (!services.empty())
      report_changed_project(history, *node, services, report);
    else if (!recorded->release.services.empty() && has_left_overlays(store, history, *node))
      report.problems.push_back(changed_project_problem(
          project, *node,
          fmt::format(
              "The home of the project {}, node {}, has joined the swarm since the last deployment, and its "
              "containers are not on the network of the swarm services.",
              project, display_name(*node))));
  }
}

std::string describe_home_role(const Store& store, const Node& node) {
  const std::vector<std::string> projects = stacks::find_projects_at(store, node);
  if (projects.empty()) return {};
  return fmt::format("the home of the {} {}", projects.size() == 1 ? "project" : "projects",
                     list_first_names(projects));
}

Result<> check_is_no_home(const Store& store, const Node& node) {
  const std::string role = describe_home_role(store, node);
  if (role.empty()) return {};
  return fail(Code::kConflict,
              fmt::format("node {0} is {1}: let that machine join again, or restore it on another node with "
                          "\"panal backup restore --node {0} --to-node NODE\", or use --force to leave the "
                          "containers and their data behind",
                          display_name(node), role));
}

std::string describe_home_drain(const Store& store, const Node& node) {
  return fmt::format(
      "{} is {}, whose containers stay there and keep running. To move a project, copy its data to another "
      "node, and run \"panal deploy --node NODE\".",
      display_name(node), describe_home_role(store, node));
}

std::string describe_home_removal(const Store& store, const Node& node) {
  return fmt::format(
      "{0} was {1}, whose containers and data stay on that machine. If it does not join again and an "
      "off-site "
      "backup has it, run \"panal backup restore --node {0} --to-node NEW\".",
      display_name(node), describe_home_role(store, node));
}

}  // namespace panal
