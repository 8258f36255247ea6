#include "doctor/swarm_checks.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "base/text.h"
#include "model/cluster_state.h"
#include "model/swarm_ports.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/scheduler/pending_diagnosis.h"

namespace panal {
namespace {

using Problems = std::vector<Problem>;
using Status = NodeSurvey::Status;

constexpr Duration kMaxClockSkew = 5s;
constexpr Duration kCaExpiryWarning = 30 * 24h;

std::string name_of_node(const Node& node) {
  return node.description.hostname.empty() ? node.meta.id : node.description.hostname;
}

std::string list_nodes(const Store& store, const std::set<std::string>& ids) {
  constexpr size_t kMaxNames = 5;
  std::vector<std::string> names;
  for (const auto& id : ids)
    if (const Node* node = store.node(id)) names.push_back(name_of_node(*node));
  std::ranges::sort(names);
  if (names.size() <= kMaxNames) return join(names, ", ");
  return fmt::format("{} and {} more", join(std::span(names).first(kMaxNames), ", "),
                     names.size() - kMaxNames);
}

// Reports a missing leader. With a leader, it reports a root CA that expires soon and an even number of
// managers.
void check_managers(const Store& store, const SwarmFacts& facts, Problems& out) {
  if (!facts.has_leader) {
    out.push_back(
        {"quorum",
         "The swarm has no leader, so it cannot change services or replace failed tasks.",
         "Bring more than half of the managers back. Only if they are lost permanently, run this on one "
         "manager that is left.",
         {"panal swarm init --force-new-cluster"}});
    return;
  }
  if (facts.ca_expiry && *facts.ca_expiry - facts.now < kCaExpiryWarning)
    out.push_back({"certificate",
                   fmt::format("The swarm's root CA is valid only until {}.", rfc3339(*facts.ca_expiry)),
                   "Rotate it. If you use your own CA, add --ca-cert and --ca-key or --external-ca.",
                   {"panal swarm ca --rotate"}});

  // The best node to demote is one that is down, and never this one.
  const auto rank = [&facts](const Node& node) {
    return node.meta.id == facts.self_id ? 0 : node.state == NodeState::kReady ? 1 : 2;
  };
  size_t managers = 0;
  const Node* to_demote = nullptr;
  const Node* to_promote = nullptr;
  for (const auto& [id, node] : store.nodes) {
    if (node.spec.role == NodeRole::kManager) {
      ++managers;
      if (!to_demote || rank(node) > rank(*to_demote)) to_demote = &node;
    } else if (!to_promote && node.state == NodeState::kReady) {
      to_promote = &node;
    }
  }
  if (managers == 0 || managers % 2 == 1) return;
  const Node& node = to_promote ? *to_promote : *to_demote;
  out.push_back(
      {"managers",
       fmt::format("The swarm has an even number of managers. {} managers tolerate no more failures "
                   "than {}.",
                   managers, managers - 1),
       fmt::format("{} a node, such as {}.", to_promote ? "Promote" : "Demote", name_of_node(node)),
       {fmt::format("panal node {} {}", to_promote ? "promote" : "demote", node.meta.id)}});
}

Problem node_down(const Node& node) {
  Problem problem{
      "node-down", "The node is down.",
      "Start its daemon with `systemctl start panal`, or run `panal doctor` there. If the node will "
      "not return, remove it."};
  if (node.spec.role == NodeRole::kManager) problem.commands.push_back("panal node demote " + node.meta.id);
  problem.commands.push_back("panal node rm " + node.meta.id);
  return problem;
}

// Returns the problem of a blocked port, with the commands that open it. They are for the node's own filters,
// or for a default nftables setup if the node was not checked.
Problem closed_port(const NodeSurvey& survey, const PortRule& rule, std::string message) {
  Problem problem{"ports", std::move(message)};
  const std::string elsewhere = "any firewall between the nodes, such as a cloud security group";
  if (survey.status == Status::kChecked) {
    problem.commands = commands_to_allow(rule, survey.filters);
    problem.fix = problem.commands.empty()
                      ? "The node does not filter its input. Open the port in " + elsewhere + "."
                      : "Open the port on that node, and in " + elsewhere + ".";
    return problem;
  }
  problem.commands = commands_to_allow(rule, {.chains = {{"inet", "filter", "input"}}});
  problem.fix = "Check that the daemon runs on that node. Open the port there, and in " + elsewhere +
                ". The command assumes Debian's /etc/nftables.conf.";
  return problem;
}

// Reports the probes that did not reach `node`: closed TCP ports, a blocked data port, and full-size packets
// that the path drops.
void check_ports(const Store& store, const SwarmFacts& facts, const Node& node, const NodeSurvey& survey,
                 Problems& out) {
  for (const auto& [port, sources] : survey.closed_to) {
    // The survey probes only the peer port and the managers' management ports.
    const char* effect = port == kPeerPort ? "Image sharing, logs and exec between nodes fail"
                                           : "They cannot use this manager";
    out.push_back(closed_port(
        survey, {"tcp", port, node.address.contains(':')},
        fmt::format("Port {}/tcp is not reachable from {}. {}.", port, list_nodes(store, sources), effect)));
  }

  if (!survey.lost_datagrams.empty()) {
    PortRule rule{"udp", facts.data_port, data_address(node).contains(':')};
    for (const auto& id : survey.lost_datagrams)
      if (const Node* source = store.node(id)) rule.sources.push_back(data_address(*source));
    std::ranges::sort(rule.sources);
    out.push_back(
        closed_port(survey, rule,
                    fmt::format("Port {}/udp is not reachable from {}. Requests over overlay networks "
                                "and the routing mesh hang.",
                                facts.data_port, list_nodes(store, survey.lost_datagrams))));
  }
  if (!survey.lost_large_datagrams.empty())
    out.push_back(
        {"mtu",
         fmt::format(
             "Small packets from {} arrive, but packets of their interface's full size do not. "
             "Panal fits overlay traffic to the path, but other large transfers between the nodes may hang.",
             list_nodes(store, survey.lost_large_datagrams)),
         "On those nodes, lower the MTU of the INTERFACE that leads to this node to that of the path.",
         {"ip link set dev INTERFACE mtu 1400"}});
}

// Returns the median clock offset of the checked nodes. Skew is measured against it, so that a manager with a
// wrong clock does not blame all other nodes.
Duration reference_offset(const SwarmFacts& facts) {
  std::vector<Duration> offsets;
  for (const auto& [id, survey] : facts.nodes)
    if (survey.status == Status::kChecked) offsets.push_back(survey.clock_offset);
  if (offsets.empty()) return {};
  std::ranges::sort(offsets);
  // With an even count, the middle value that is closer to this manager's clock is used.
  const Duration low = offsets[(offsets.size() - 1) / 2];
  const Duration high = offsets[offsets.size() / 2];
  return std::chrono::abs(low) < std::chrono::abs(high) ? low : high;
}

// Returns the problems of one node, including those of its own host checks. `skew` is how far its clock is
// ahead of reference_offset().
Problems check_node(const Store& store, const SwarmFacts& facts, const Node& node, const NodeSurvey& survey,
                    Duration skew) {
  Problems out;
  if (node.state == NodeState::kDown) out.push_back(node_down(node));
  // That the node is down already explains why the survey could not reach it.
  if (node.state == NodeState::kDown && survey.status == Status::kUnreachable) return out;
  // If the peer port is closed, check_ports() reports that as the cause instead.
  if (survey.status == Status::kUnreachable && !survey.closed_to.contains(kPeerPort))
    out.push_back({"connection",
                   "The node does not respond to this manager: " + survey.error + ".",
                   "Run this on that node, and compare the clocks.",
                   {"panal doctor"}});
  out.insert(out.end(), survey.problems.begin(), survey.problems.end());
  check_ports(store, facts, node, survey, out);
  if (survey.status == Status::kChecked && std::chrono::abs(skew) > kMaxClockSkew)
    out.push_back(
        {"clock",
         fmt::format("The clock is {} {} the other nodes. Logs are out of order, schedules are off, and "
                     "certificates may be rejected.",
                     format_go_duration(std::chrono::round<std::chrono::seconds>(std::chrono::abs(skew))),
                     skew > 0s ? "ahead of" : "behind"),
         "Synchronize the clocks of all nodes.",
         {"timedatectl set-ntp true"}});
  // Only a manager has a Raft ID. This is reported only if no other problem explains it.
  const bool is_silent_manager = node.raft_id != 0 && !node.reachable && facts.has_leader;
  if (is_silent_manager && out.empty())
    out.push_back({"managers",
                   "The manager is unreachable and does not count towards the quorum.",
                   "Read its log, and restart its daemon.",
                   {"journalctl -u panal -n 50", "systemctl restart panal"}});
  return out;
}

// Returns a problem if the service runs too few tasks, with the error of its newest task that is pending or
// has failed. A service that is only starting has no such error, and is not a problem.
std::optional<Problem> check_replicas(const Store& store, const Service& service,
                                      PendingDiagnoser& diagnoser) {
  const auto replicas = count_replicas(store, service);
  if (replicas.running >= replicas.desired) return std::nullopt;
  const ClusterTask* newest = nullptr;
  for (const auto& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask& task = *store.task(id);
    const TaskState state = task.status.state;
    const bool is_stuck = state == TaskState::kPending && task.desired_state <= TaskState::kRunning;
    const bool has_failed = state == TaskState::kFailed || state == TaskState::kRejected;
    // The errors of an earlier spec no longer apply.
    if (task.spec_version != service.spec_version || task.status.error.empty()) continue;
    if ((is_stuck || has_failed) && (!newest || newest->meta.create_index < task.meta.create_index))
      newest = &task;
  }
  if (!newest) return std::nullopt;

  const std::string name = shell_quote(service.spec.name);
  Problem problem{"service",
                  fmt::format("The service {} runs {} of {} tasks: {}.", service.spec.name, replicas.running,
                              replicas.desired, newest->status.error),
                  "Find the cause in its tasks and their output, and update the service.",
                  {"panal service ps --no-trunc " + name, "panal service logs --tail 20 " + name}};
  if (const auto pending = diagnoser.explain(*newest); pending && !pending->commands.empty()) {
    const std::string& command = pending->commands.front();  // it starts with "docker"
    problem.fix = "Change the service's requirements, or make a node meet them.";
    problem.commands = {"panal" + command.substr(command.find(' '))};
  }
  return problem;
}

// Reports services that run too few tasks, and paused updates and rollbacks. Jobs are skipped, because their
// tasks are meant to end.
void check_services(const Store& store, WallTime now, Problems& out) {
  PendingDiagnoser diagnoser(store, now);
  for (const auto& [id, service] : store.services) {
    if (is_job(service.spec.mode)) continue;
    if (auto problem = check_replicas(store, service, diagnoser)) out.push_back(std::move(*problem));
    if (!is_rollout_paused(service)) continue;
    const bool is_rollback = is_rolling_back(service);
    out.push_back({"update",
                   fmt::format("The {} of the service {} is paused: {}.", is_rollback ? "rollback" : "update",
                               service.spec.name, service.update->message),
                   is_rollback ? "Fix the cause, and update the service again."
                               : "Fix the cause and update the service again, or roll it back.",
                   {(is_rollback ? "panal service update --force " : "panal service rollback ") +
                    shell_quote(service.spec.name)}});
  }
}

}  // namespace

DoctorReport check_swarm(const Store& store, const SwarmFacts& facts) {
  DoctorReport report;
  const Duration reference = reference_offset(facts);
  std::set<std::string> older;
  for (const auto& [id, survey] : facts.nodes) {
    const Node* node = store.node(id);
    if (!node) continue;
    if (survey.status == Status::kOlderRelease) older.insert(id);
    for (Problem& problem : check_node(store, facts, *node, survey, survey.clock_offset - reference)) {
      problem.node = name_of_node(*node);
      report.problems.push_back(std::move(problem));
    }
  }
  std::ranges::stable_sort(report.problems, {}, &Problem::node);

  check_managers(store, facts, report.problems);
  if (facts.has_leader) check_services(store, facts.now, report.problems);
  if (!older.empty())
    report.notes.push_back(
        "Only the TCP ports of nodes with an older release were checked: " + list_nodes(store, older) + ".");
  return report;
}

}  // namespace panal
