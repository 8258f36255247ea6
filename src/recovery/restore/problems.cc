#include "recovery/restore/problems.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "model/cluster_state.h"
#include "recovery/restore/succession.h"
#include "swarm/scheduler/left_data_advice.h"
#include "swarm/spec/held_tasks.h"

namespace panal {

static void check_restore_progress(const RestoreState& restore, const Store* store, DoctorReport& report) {
  const auto stuck = std::ranges::find_if(restore.items, [](const RestoreItem& entry) {
    return entry.step == RestoreStep::kFailed || entry.step == RestoreStep::kWaiting;
  });
  const auto ended = std::ranges::count_if(restore.items, &RestoreItem::has_ended);
  std::set<std::string> held;
  if (store)
    for (const auto& [id, task] : store->tasks)
      if (const std::string hold = find_restore_hold(*store, task); !hold.empty() && hold != kRehearsalHold)
        held.insert("service/" + task.service_name);
  const auto failed =
      std::ranges::find_if(restore.nodes, [](const FormerNode& former) { return !former.error.empty(); });
  Problem problem{
      .kind = ProblemKind::kRestore,
      .message = fmt::format("The restore has done {} of {} items{}.", ended, restore.items.size(),
                             held.empty() ? "" : ", and services wait for the others"),
      .fix = "Wait until it has finished.",
      .commands = {"panal backup status"},
      .object = "backups",
      .remedy = Remedy::kWait};
  if (stuck != restore.items.end() || failed != restore.nodes.end()) {
    problem.message +=
        stuck != restore.items.end()
            ? fmt::format(" It cannot restore the {}: {}.", stuck->item.description(), stuck->message)
            : fmt::format(" It cannot restore node {}: {}.", failed->node.name, failed->error);
    problem.fix =
        "Remove the cause, and it continues. To go on without that data, run `panal backup resume --force`.";
    problem.remedy = Remedy::kManual;
  }
  report.problems.push_back(std::move(problem));
  if (!store) return;

  // The restore is the cause of these services' problems.
  std::erase_if(report.problems, [&](const Problem& other) {
    return other.kind == ProblemKind::kServiceTasks ? held.contains(other.object)
                                                    : other.kind == ProblemKind::kImageMissing;
  });
}

// Prefers a node with the old name, then one that succeeds no other, and then one with the old role.
static Node* suggest_successor(std::map<std::string, Node>& nodes, const std::set<std::string>& used,
                               const BackupNode& former) {
  const auto rank = [&](const Node& node) {
    return std::tuple(display_name(node) == former.name, !used.contains(node.meta.id),
                      (node.spec.role == NodeRole::kWorker) == former.is_worker);
  };
  Node* best = nullptr;
  for (auto& [id, node] : nodes)
    if (node.state == NodeState::kReady && check_can_succeed(former, node) &&
        (!best || rank(node) > rank(*best)))
      best = &node;
  return best;
}

static void check_former_nodes(const RestoreState& restore, const Store& store, DoctorReport& report) {
  std::map<std::string, Node> nodes = store.nodes;  // with the labels of the earlier suggestions
  std::set<std::string> used, with_data;
  for (const FormerNode& former : restore.nodes) used.insert(former.successor_id);
  for (const RestoreItem& entry : restore.items)
    if (entry.needs_successor ||
        (!entry.has_ended() && entry.item.is_per_node() && !entry.item.options.empty()))
      with_data.insert(entry.item.node_id);
  for (const FormerNode& former : restore.nodes) {
    if (!former.successor.empty()) continue;
    const BackupNode& old = former.node;
    const std::vector<const Service*> services = services_bound_to(store, old);
    if (!former.is_awaited && services.empty() && old.container_count == 0 && !with_data.contains(old.id))
      continue;
    Problem problem{
        .kind = ProblemKind::kRestoreNode,
        .message =
            fmt::format("No node has taken the place of {}, with its labels, data and containers.", old.name),
        .fix = restore.is_rehearsal
                   ? "Leave the real machine alone. You can ignore this if you need not test its services."
                   : "If the old swarm is lost, but that machine still has its data, run `panal swarm leave` "
                     "there, and let it join this swarm.",
        .object = "backups/" + old.id};
    if (Node* node = former.is_awaited ? nullptr : suggest_successor(nodes, used, old)) {
      used.insert(node->meta.id);
      node->spec.labels.insert(old.labels.begin(), old.labels.end());
      problem.fix += " Otherwise, name its successor.";
      problem.commands = {fmt::format("panal backup restore --node {} --to-node {}", shell_quote(old.name),
                                      shell_quote(display_name(*node)))};
    } else {
      problem.fix +=
          fmt::format(" Otherwise, add a node, and run `panal backup restore --node {} --to-node NODE`.",
                      shell_quote(old.name));
    }
    // The usual advice for a constraint knows nothing of the data.
    for (const Service* service : services)
      for (Problem& other : report.problems)
        if (other.kind == ProblemKind::kServiceTasks && other.object == "service/" + service->spec.name)
          std::tie(other.fix, other.commands, other.remedy) =
              std::tuple("It has run on " + old.name + ". " + problem.fix, problem.commands, problem.remedy);
    report.problems.push_back(std::move(problem));
  }
}

static void add_commands_to_return(const RestoreItem& entry, const Store& store, Problem& problem) {
  const auto returned = std::ranges::find_if(store.nodes, [&entry](const auto& node) {
    return node.second.state == NodeState::kReady && display_name(node.second) == entry.newer_data_on;
  });
  if (returned == store.nodes.end()) return;
  for (const BackupOwner& owner : entry.item.owners) {
    if (owner.slot != 0) continue;
    for (const std::string& id : store.indexes.services_by_name(owner.service))
      std::ranges::move(commands_to_return(store, *store.service(id), returned->second),
                        std::back_inserter(problem.commands));
  }
}

static Problem describe_newer_data(const RestoreItem& entry, const Store* store) {
  const std::string node = shell_quote(entry.newer_data_on);
  Problem problem{
      .kind = ProblemKind::kRestoreNewerData,
      .message = fmt::format(
          "{} has returned with the {}, which may be newer than the copy that its services now use on {}.",
          entry.newer_data_on, entry.item.description(), entry.node),
      .fix = "To go on with the data that has returned, ",
      .node = entry.newer_data_on,
      .object = "backups/" + entry.item.id};
  if (entry.item.is_per_node()) {
    problem.fix += "move the services there.";
    if (store) add_commands_to_return(entry, *store, problem);
  } else {
    problem.fix += fmt::format(
        "remove the services, run `panal volume rm {0}` and `panal volume adopt --node {1} {0}`, and deploy "
        "them again.",
        entry.item.name, node);
  }
  problem.fix += " `panal backup resume` ends this report, and deletes neither copy.";
  return problem;
}

void check_restore(const RestoreState& restore, const Store* store, DoctorReport& report) {
  if (restore.backup_id.empty()) return;
  if (!restore.has_ended()) check_restore_progress(restore, store, report);
  if (store) check_former_nodes(restore, *store, report);
  // The restore's own problems say what a project without a home waits for.
  const bool is_incomplete = std::ranges::any_of(report.problems, [](const Problem& problem) {
    return problem.kind == ProblemKind::kRestore || problem.kind == ProblemKind::kRestoreNode;
  });
  if (is_incomplete)
    std::erase_if(report.problems,
                  [](const Problem& problem) { return problem.kind == ProblemKind::kProjectHome; });
  // A container that waits for its data looks like a missing one, and a deployment would start it without
  // that.
  for (std::vector<Problem>* list : {&report.problems, &report.hints})
    for (Problem& problem : *list)
      if (is_incomplete && problem.kind == ProblemKind::kProjectChanged)
        problem.fix.insert(0, "First provide the data that a container waits for in `panal backup status`. ");
  for (const RestoreItem& entry : restore.items)
    if (!entry.newer_data_on.empty()) report.problems.push_back(describe_newer_data(entry, store));
}

}  // namespace panal
