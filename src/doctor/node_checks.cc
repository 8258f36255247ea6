#include "doctor/node_checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <unordered_map>

#include "base/text.h"
#include "doctor/project_checks.h"
#include "model/cluster_state.h"
#include "model/loopback_ports.h"
#include "model/release.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/local_ports.h"
#include "swarm/spec/closed_ports.h"

namespace panal {

bool has_left_swarm(const Node& node) {
  return node.state == NodeState::kDown && node.down_cause == DownCause::kLeftSwarm;
}

static Problem problem_of_node(const Node& node, ProblemKind kind) {
  return {.kind = kind,
          .node = display_name(node),
          .object = "node/" + node.meta.id,
          .caused_by = {ProblemSubject::node(node.meta.id)}};
}

static Problem problem_of_down_node(const Node& node, ProblemKind kind) {
  Problem problem = problem_of_node(node, kind);
  problem.subject = ProblemSubject::node(node.meta.id);
  problem.caused_by.clear();
  return problem;
}

// The commands name the node by its ID, because hostnames can repeat.
static std::vector<std::string> commands_to_remove_node(const Node& node) {
  std::vector<std::string> commands;
  if (node.spec.role == NodeRole::kManager) commands.push_back("panal node demote " + node.meta.id);
  commands.push_back("panal node rm " + node.meta.id);
  return commands;
}

// Completes the problem with the steps that remove the node.
static void advise_removal(const Store& store, const Node& node, Problem& problem) {
  problem.commands = commands_to_remove_node(node);
  problem.since = node.meta.updated;
  const std::string home_role = describe_home_role(store, node);
  if (!home_role.empty()) {
    problem.fix += " It is " + home_role + ", whose containers and data stay on that machine.";
    problem.commands.back() = "panal node rm --force " + node.meta.id;
  }

  const bool is_primary =
      std::ranges::any_of(store.indexes.volumes_by_node(node.meta.id),
                          [&](const std::string& id) { return store.volume(id)->primary == node.meta.id; });
  if (!is_primary) {
    problem.remedy = home_role.empty() ? Remedy::kRun : Remedy::kManual;
    return;
  }
  problem.fix += " Before that, fail over the cluster volumes of which it is the primary.";
  // The status says which failovers are possible, and what each would lose.
  problem.commands.insert(problem.commands.begin(), "panal volume status");
}

// Describes the entry of a node that was reinstalled or restored, and has joined again as `successor`.
static Problem replaced_node(const Store& store, const Node& node, const Node& successor) {
  Problem problem = problem_of_down_node(node, ProblemKind::kNodeReplaced);
  problem.message = fmt::format("The node {} ({}) is down, and a newer node has its name ({}).", problem.node,
                                node.meta.id, successor.meta.id);
  problem.fix = "If the machine was reinstalled or restored, remove its old entry.";
  advise_removal(store, node, problem);
  // Two machines may merely share a name.
  if (node.address != successor.address && !has_left_swarm(node)) problem.remedy = Remedy::kManual;
  return problem;
}

// A node that has left gets a new ID if it joins again, so starting it does not help.
static Problem departed_node(const Store& store, const Node& node) {
  Problem problem = problem_of_down_node(node, ProblemKind::kNodeLeft);
  problem.message = fmt::format("The node {} is down, because it has left the swarm.", problem.node);
  problem.fix = "Remove its entry.";
  advise_removal(store, node, problem);
  return problem;
}

// Its Raft log and its certificate are still valid, so the other nodes would accept it as a manager.
static Problem former_manager(const Store& store, const Node& node) {
  Problem problem = problem_of_down_node(node, ProblemKind::kNodeDown);
  problem.message = fmt::format(
      "The node {} is down: it was a manager before the swarm was restored from a backup.", problem.node);
  problem.fix =
      "If that machine still has its data, keep it off the network until you have run `panal swarm leave "
      "--force` "
      "there, or it can lead a second swarm and take nodes from this one. Then remove its entry.";
  advise_removal(store, node, problem);
  problem.remedy = Remedy::kManual;
  return problem;
}

static Problem down_node(const Store& store, const Node& node) {
  if (has_left_swarm(node)) return departed_node(store, node);
  if (node.down_cause == DownCause::kFormerManager) return former_manager(store, node);
  Problem problem = problem_of_down_node(node, ProblemKind::kNodeDown);
  if (const auto release = check_peer_release("it", node.description.engine_version); !release) {
    problem.message = fmt::format("The node {} is down, and {}.", problem.node, release.error().message);
    problem.fix = "Install this release there. Its containers keep running.";
    problem.remedy = Remedy::kManual;
    return problem;
  }
  // The leader's message names the cause. With WireGuard, it also has the remedy for managers behind NAT.
  const std::string_view cause =
      std::string_view(node.message).substr(0, node.message.find_last_not_of('.') + 1);
  problem.message = fmt::format("The node {} is down{}{}.", problem.node, cause.empty() ? "" : ": ", cause);
  problem.fix = "Switch it on and start its daemon.";
  if (node.spec.role == NodeRole::kManager && !store.cluster.unlock_key.empty())
    problem.fix += " Then unlock it with `panal swarm unlock`.";
  problem.fix +=
      " If it runs already, `panal doctor` there says why it cannot connect. Only if it will not return, "
      "remove it.";
  const auto is_needed = [&store](const LocalVolumeUse& use) {
    return !store.indexes.services_by_name(use.service).empty();
  };
  if (std::ranges::any_of(node.local_volumes, is_needed) || std::ranges::any_of(node.bind_mounts, is_needed))
    problem.fix += " The services that have their data there then need a restore of that data.";
  advise_removal(store, node, problem);
  problem.remedy = Remedy::kStartNode;
  return problem;
}

static Problem node_without_tunnel(const Node& node) {
  Problem problem = problem_of_node(node, ProblemKind::kNodeTransport);
  problem.message = fmt::format("The node {} cannot use WireGuard: {}.", problem.node, node.transport.error);
  problem.fix = "Remove the cause on that node, and restart its daemon.";
  problem.run_on = problem.node;
  return problem;
}

static bool has_mesh_ports_or_routes(const Store& store) {
  for (const auto& [id, service] : store.services)
    for (const PortConfig& port : service.ports)
      if (port.mode == PublishMode::kIngress && !is_loopback_port(port)) return true;
  return has_swarm_routes(store);
}

// The node's ports close without a request from its owner, who may miss them.
static Problem closed_laptop(const Node& node) {
  Problem hint = problem_of_node(node, ProblemKind::kRoamingPorts);
  hint.message = fmt::format(
      "The node {} has a battery, so it counts as roaming, and other machines cannot reach the swarm's "
      "published ports and routes on it.",
      hint.node);
  hint.fix = "Confirm that it roams. If it stays in one place, add the label panal.publish=yes instead.";
  hint.commands = {"panal node update --label-add panal.roaming=yes " + node.meta.id};
  hint.remedy = Remedy::kRun;
  return hint;
}

void check_nodes(const Store& store, DoctorReport& report) {
  std::unordered_map<std::string_view, const Node*> newest_by_name;
  for (const auto& [id, node] : store.nodes)
    if (const Node*& newest = newest_by_name[display_name(node)];
        !newest || newest->meta.create_index < node.meta.create_index)
      newest = &node;

  const bool uses_tunnel = store.cluster.transport.uses_tunnel();
  const bool publishes = uses_tunnel && has_mesh_ports_or_routes(store);
  for (const auto& [id, node] : store.nodes) {
    if (publishes && has_local_ports(node, uses_tunnel) && !has_roaming_label(node))
      report.hints.push_back(closed_laptop(node));
    const Node& newest = *newest_by_name.at(display_name(node));
    if (uses_tunnel && !node.transport.error.empty() && &newest == &node)
      report.problems.push_back(node_without_tunnel(node));
    if (node.state == NodeState::kDown)
      report.problems.push_back(&newest == &node ? down_node(store, node)
                                                 : replaced_node(store, node, newest));
  }
}

std::string list_first_names(std::vector<std::string> names) {
  constexpr size_t kMaxNames = 5;
  std::ranges::sort(names);
  if (names.size() <= kMaxNames) return join(names, ", ");
  return fmt::format("{} and {} more", join(std::span(names).first(kMaxNames), ", "),
                     names.size() - kMaxNames);
}

std::string list_node_names(const Store& store, const std::set<std::string>& ids) {
  std::vector<std::string> names;
  for (const auto& id : ids)
    if (const Node* node = store.node(id)) names.push_back(display_name(*node));
  return list_first_names(std::move(names));
}

}  // namespace panal
