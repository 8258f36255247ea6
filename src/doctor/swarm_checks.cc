#include "doctor/swarm_checks.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "doctor/node_checks.h"
#include "doctor/problem_list.h"
#include "doctor/service_checks.h"
#include "model/cluster_state.h"
#include "model/loopback_ports.h"
#include "model/swarm_ports.h"
#include "network/ipv4.h"
#include "store/rules.h"
#include "swarm/allocator/allocator.h"
#include "swarm/policy/manager_count.h"

namespace panal {
namespace {

using Problems = std::vector<Problem>;
using Status = NodeSurvey::Status;

constexpr Duration kMaxClockSkew = 5s;
constexpr Duration kCaExpiryWarning = 30 * 24h;
// All nodes that are up complete a CA rotation within seconds.
constexpr Duration kSlowCaRotationAge = 1min;

Problem lost_quorum(const Store& store, const SwarmFacts& facts) {
  const Node* self = store.node(facts.self_id);
  return {.kind = ProblemKind::kQuorum,
          .message = fmt::format(
              "The swarm has no leader, so it cannot change services or replace failed tasks{}{}.",
              facts.transport_error.empty() ? "" : ": ", facts.transport_error),
          .fix = fmt::format(
              "Bring more than half of the managers back{}. If they work and have removed this node, which "
              "also makes their ports seem blocked, run `panal swarm leave --force` here. Only if they are "
              "lost permanently, create a new swarm from one manager that is left, with the command below.",
              store.cluster.unlock_key.empty() ? "" : ", and unlock them"),
          .commands = {"panal swarm init --force-new-cluster"},
          .object = "swarm",
          .remedy = Remedy::kStartNode,
          .run_on = self ? display_name(*self) : ""};
}

void check_ca_rotation(const Store& store, const SwarmFacts& facts, Problems& out) {
  const CaRotationFacts& rotation = *facts.ca_rotation;
  std::set<std::string> down;
  for (const auto& id : rotation.blocking_nodes)
    if (const Node* node = store.node(id); node && node->state == NodeState::kDown) down.insert(id);
  const bool is_slow = !rotation.blocking_nodes.empty() && facts.now - rotation.started > kSlowCaRotationAge;
  if (down.empty() && !is_slow) return;

  const std::set<std::string>& blocking = is_slow ? rotation.blocking_nodes : down;
  Problem problem{
      .kind = ProblemKind::kCaRotation,
      .message = "The rotation of the swarm's CA is unfinished, so the old CA stays trusted. It waits for " +
                 list_node_names(store, blocking) + ".",
      .fix = "Start the nodes that are down, or remove them. The rotation then continues by itself.",
      .object = "swarm",
      .remedy = Remedy::kWait,
      .since = rotation.started};
  if (blocking == down)
    for (const std::string& id : down) problem.caused_by.insert(ProblemSubject::node(id));
  if (const Node* node = store.node(*blocking.begin()); node && down.empty()) {
    problem.fix =
        "Check the clocks, the disks and any external CA. The log of each of those nodes gives the cause.";
    problem.remedy = Remedy::kManual;
    problem.run_on = display_name(*node);
  }
  out.push_back(std::move(problem));
}

void check_swarm_ca(const Store& store, const SwarmFacts& facts, Problems& out) {
  // The other two problems would be outdated by the end of the rotation.
  if (facts.ca_rotation) return check_ca_rotation(store, facts, out);
  if (facts.ca_expiry && *facts.ca_expiry - facts.now < kCaExpiryWarning)
    out.push_back(
        {.kind = ProblemKind::kCaExpiry,
         .message = fmt::format("The swarm's root CA is valid only until {}.", rfc3339(*facts.ca_expiry)),
         .fix = "Rotate it. If you use your own CA, add --ca-cert and --ca-key or --external-ca.",
         .commands = {"panal swarm ca --rotate"},
         .object = "swarm",
         .since = *facts.ca_expiry - kCaExpiryWarning});
  if (facts.has_outdated_backup)
    out.push_back({.kind = ProblemKind::kSwarmBackup,
                   .message =
                       "The latest swarm backup is from before the CA was rotated, so the other nodes would "
                       "reject a manager that is restored from it.",
                   .fix = "Take a new backup, and keep it away from the managers.",
                   .commands = {"panal swarm backup FILE"},
                   .object = "swarm"});
}

bool is_ready_and_stationary(const Node& node) {
  return node.state == NodeState::kReady && !node.description.has_battery && !has_roaming_label(node);
}

// A worker that still has a Raft ID waits for the end of its demotion.
bool suits_promotion(const Node& node) {
  return node.spec.role == NodeRole::kWorker && node.raft_id == 0 && is_ready_and_stationary(node);
}

void check_single_manager(const Store& store, DoctorReport& report) {
  // With this label, the user has chosen the number of managers.
  if (desired_manager_count(store.cluster.labels).value_or(0) != 0) return;
  size_t managers = 0;
  size_t stationary = 0;
  std::vector<const Node*> workers;
  for (const auto& [id, node] : store.nodes) {
    managers += node.spec.role == NodeRole::kManager && !has_left_swarm(node);
    stationary += is_ready_and_stationary(node);
    if (workers.size() < 2 && suits_promotion(node)) workers.push_back(&node);
  }
  if (managers != 1 || stationary < 3 || workers.size() < 2) return;
  report.hints.push_back(
      {.kind = ProblemKind::kSingleManager,
       .message =
           "The swarm has only one manager. While it is down, services cannot change, and failed tasks are "
           "not replaced.",
       .fix = fmt::format(
           "Promote two nodes, such as {} and {}. To keep one manager, run `panal swarm managers 1`.",
           display_name(*workers[0]), display_name(*workers[1])),
       .commands = {fmt::format("panal node promote {} {}", workers[0]->meta.id, workers[1]->meta.id)},
       .object = "swarm"});
}

void check_manager_count(const Store& store, const SwarmFacts& facts, Problems& out) {
  // The best node to demote is one that is down, and never this one.
  const auto rank = [&facts](const Node& node) {
    return node.meta.id == facts.self_id ? 0 : node.state == NodeState::kReady ? 1 : 2;
  };
  size_t managers = 0;
  const Node* to_demote = nullptr;
  const Node* to_promote = nullptr;
  for (const auto& [id, node] : store.nodes) {
    if (has_left_swarm(node)) continue;
    if (node.spec.role == NodeRole::kManager) {
      ++managers;
      if (!to_demote || rank(node) > rank(*to_demote)) to_demote = &node;
    } else if (!to_promote && suits_promotion(node)) {
      to_promote = &node;
    }
  }
  if (managers == 0 || managers % 2 == 1) return;
  const Node& node = to_promote ? *to_promote : *to_demote;
  const std::string effect =
      managers == 2 ? "Losing either of the two stops all changes, including the replacement of failed tasks."
                    : fmt::format("{} managers tolerate no more failures than {}.", managers, managers - 1);
  out.push_back(
      {.kind = ProblemKind::kManagersEven,
       .message = "The swarm has an even number of managers. " + effect,
       .fix = fmt::format("{} a node, such as {}.", to_promote ? "Promote" : "Add a manager, or demote",
                          display_name(node)),
       .commands = {fmt::format("panal node {} {}", to_promote ? "promote" : "demote", node.meta.id)},
       .object = "swarm",
       .remedy = Remedy::kRun});
}

// Returns the problem of a blocked port, with the commands that open it. They are for the node's own filters,
// or for a default nftables setup if the node was not checked.
Problem closed_port(const NodeSurvey& survey, const PortRule& rule, std::string message) {
  Problem problem{.kind = ProblemKind::kNodePortClosed,
                  .message = std::move(message),
                  .object = fmt::format("{}-{}", rule.port, rule.protocol)};
  const std::string elsewhere = "any firewall between the nodes, such as a cloud security group";
  if (survey.status == Status::kChecked) {
    problem.commands = commands_to_allow(rule, survey.filters);
    problem.fix = problem.commands.empty()
                      ? "The node does not filter its input. Open the port in " + elsewhere + "."
                      : "Open the port on that node, and in " + elsewhere + ".";
    if (!problem.commands.empty()) problem.remedy = Remedy::kRun;
    return problem;
  }
  problem.commands = commands_to_allow(rule, {.chains = {{"inet", "filter", "input"}}});
  problem.fix = "Check that the daemon runs on that node and is not locked. Open the port there, and in " +
                elsewhere + ". The command assumes Debian's /etc/nftables.conf.";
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
    out.push_back(closed_port(survey, {"tcp", port, node.address.contains(':')},
                              fmt::format("Port {}/tcp is not reachable from {}. {}.", port,
                                          list_node_names(store, sources), effect)));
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
                                facts.data_port, list_node_names(store, survey.lost_datagrams))));
  }
  if (!survey.lost_large_datagrams.empty())
    out.push_back(
        {ProblemKind::kMtu,
         fmt::format(
             "Small packets from {} arrive, but packets of their interface's full size do not. "
             "Panal fits overlay traffic to the path, but other large transfers between the nodes may hang.",
             list_node_names(store, survey.lost_large_datagrams)),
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

// Returns true if the silence of a node comes from its daemon, and not from a firewall. A locked manager
// listens on neither of its ports, and takes no part in Raft.
bool is_stopped_or_locked(const Store& store, const SwarmFacts& facts, const Node& node,
                          const NodeSurvey& survey) {
  if (survey.status != Status::kUnreachable) return false;
  const bool may_be_locked = node.raft_id != 0 && !store.cluster.unlock_key.empty() &&
                             (!node.reachable || !facts.has_leader) && survey.closed_to.size() > 1;
  return may_be_locked || node.restart_grace_until != WallTime{};
}

Problem stopped_daemon_problem(const Store& store, const Node& node) {
  const bool has_lock = node.raft_id != 0 && !store.cluster.unlock_key.empty();
  return {.kind = ProblemKind::kNodeUnreachable,
          .message = has_lock ? "The manager accepts no connections, as if its daemon were stopped, or "
                                "locked after a restart."
                              : "The node's daemon has shut down, and has not returned yet.",
          .fix = has_lock
                     ? "Start its daemon, and unlock it with `panal swarm unlock`. This shows what it needs."
                     : "Start its daemon. If that fails, this gives the cause.",
          .commands = {"panal doctor"}};
}

// Returns what the survey has found on one node, including the problems of its own host checks. `skew` is how
// far its clock is ahead of reference_offset().
Problems check_surveyed_node(const Store& store, const SwarmFacts& facts, const Node& node,
                             const NodeSurvey& survey, Duration skew) {
  Problems out;
  // That the node is down already explains why the survey could not reach it.
  if (node.state == NodeState::kDown && survey.status == Status::kUnreachable) return out;
  if (is_stopped_or_locked(store, facts, node, survey)) return {stopped_daemon_problem(store, node)};
  // If the peer port is closed, check_ports() reports that as the cause instead.
  if (survey.status == Status::kUnreachable && !survey.closed_to.contains(kPeerPort))
    out.push_back({.kind = ProblemKind::kNodeUnreachable,
                   // The error of a request through the tunnel has an address that no user knows.
                   .message = "The node does not respond to this manager" +
                              (store.cluster.transport.uses_tunnel() ? " through the WireGuard tunnel."
                                                                     : ": " + survey.error + "."),
                   .fix = "Run this on that node, and compare the clocks.",
                   .commands = {"panal doctor"}});
  out.insert(out.end(), survey.problems.begin(), survey.problems.end());
  check_ports(store, facts, node, survey, out);
  if (survey.status == Status::kChecked && std::chrono::abs(skew) > kMaxClockSkew)
    out.push_back(
        {.kind = ProblemKind::kClockSkew,
         .message =
             fmt::format("The clock is {} {} the other nodes. Logs are out of order, schedules are off, and "
                         "certificates may be rejected.",
                         format_go_duration(std::chrono::round<std::chrono::seconds>(std::chrono::abs(skew))),
                         skew > 0s ? "ahead of" : "behind"),
         .fix =
             "Synchronize the clocks of all nodes with NTP. With systemd, run `timedatectl set-ntp true`."});
  return out;
}

// Reports a manager that does not vote. One that is merely silent is reported only if `out`, the node's other
// problems, does not explain it.
void check_manager(const SwarmFacts& facts, const Node& node, Problems& out) {
  if (const auto error = facts.log_errors.find(node.meta.id); error != facts.log_errors.end())
    out.push_back(
        {.kind = ProblemKind::kManagerLog,
         .message = fmt::format("The manager {} cannot vote, because it cannot write its Raft log: {}.",
                                display_name(node), error->second),
         .fix = "Free disk space on that node.",
         .commands = {"panal system df -v"},
         .caused_by = {ProblemSubject::disk(node.meta.id)}});
  if (!node.reachable && node.state != NodeState::kDown && facts.has_leader && out.empty())
    out.push_back(
        {.kind = ProblemKind::kManagerUnreachable,
         .message = fmt::format("The manager {} is unreachable and does not count towards the quorum.",
                                display_name(node)),
         .fix = "Read its daemon's log, and restart the daemon."});
}

// Returns an empty string if there is no free subnet of the same size.
std::string command_to_create_ingress(const Store& store, const Network& old) {
  const auto subnet = old.pools.empty() ? std::nullopt : parse_cidr(old.pools[0].subnet);
  if (!subnet) return "";
  // The store may not have the node's new route yet. A route that causes the problem is at most a /16.
  const Cidr route{subnet->base, std::min(subnet->prefix, 16)};
  ClusterNetwork successor;
  if (!choose_overlay_subnet(store, successor, {format_cidr(route)}, subnet->prefix)) return "";

  std::string command =
      "panal network create --driver overlay --ingress --subnet " + successor.network.pools[0].subnet;
  for (const auto& [key, value] : old.options) command += " --opt " + shell_quote(key + "=" + value);
  for (const auto& [key, value] : old.labels) command += " --label " + shell_quote(key + "=" + value);
  return command + " " + shell_quote(old.name);
}

std::vector<std::string> commands_to_move_ingress(const Store& store, const Network& ingress) {
  const std::string create = command_to_create_ingress(store, ingress);
  if (create.empty()) return {};
  std::vector<std::string> commands;
  std::vector<std::string> republishing;
  for (const auto& [id, service] : store.services) {
    std::string removals;
    std::string additions;
    // The service's own list has the numbers that the swarm has allocated.
    for (const PortConfig& port : service.ports.empty() ? service.spec.ports : service.ports) {
      if (port.mode != PublishMode::kIngress) continue;
      const std::string target = fmt::format("target={},protocol={}", port.target, port.protocol);
      removals += " --publish-rm " + shell_quote(target);
      for (const std::string& address : host_ip_prefixes(port.name, ""))
        additions += " --publish-add " +
                     shell_quote(address.empty() ? fmt::format("published={},{}", port.published, target)
                                                 : fmt::format("{}{}:{}/{}", address, port.published,
                                                               port.target, port.protocol));
    }
    if (removals.empty()) continue;
    const std::string name = shell_quote(service.spec.name);
    commands.push_back(fmt::format("panal service update --detach{} {}", removals, name));
    republishing.push_back(fmt::format("panal service update --detach{} {}", additions, name));
  }
  // The removal fails until the updates have replaced all tasks.
  commands.push_back(fmt::format("until panal network rm {}; do sleep 2; done", shell_quote(ingress.name)));
  commands.push_back(create);
  commands.insert(commands.end(), republishing.begin(), republishing.end());
  return commands;
}

// A node can only report that the ingress network overlaps one of its routes, because the commands that move
// it depend on the services. This replaces the fix of each such problem, unless the pool has no other subnet.
void add_ingress_subnet_fix(const Store& store, std::vector<Problem>& problems) {
  const ClusterNetwork* ingress = find_ingress(store);
  if (!ingress) return;
  std::optional<std::vector<std::string>> commands;
  for (Problem& problem : problems) {
    if (problem.kind != ProblemKind::kSubnets || !problem.object.ends_with("/" + ingress->network.name))
      continue;
    if (!commands) commands = commands_to_move_ingress(store, ingress->network);
    if (commands->empty()) return;
    problem.fix =
        "Move the ingress network to a free subnet. This restarts the tasks of all services with published "
        "ports twice, and closes those ports meanwhile.";
    problem.commands = *commands;
    problem.run_on.clear();
  }
}

}  // namespace

DoctorReport check_swarm(const Store& store, const SwarmFacts& facts) {
  DoctorReport report;
  check_nodes(store, report);
  const Duration reference = reference_offset(facts);
  for (const auto& [id, node] : store.nodes) {
    Problems problems;
    if (const auto found = facts.nodes.find(id); found != facts.nodes.end()) {
      const NodeSurvey& survey = found->second;
      problems = check_surveyed_node(store, facts, node, survey, survey.clock_offset - reference);
      for (const Problem& hint : survey.hints)
        attribute_to_node(report.hints.emplace_back(hint), id, display_name(node));
    }
    // Only a manager has a Raft ID.
    if (node.raft_id != 0) check_manager(facts, node, problems);
    for (Problem& problem : problems) {
      attribute_to_node(problem, id, display_name(node));
      report.problems.push_back(std::move(problem));
    }
  }
  std::ranges::stable_sort(report.problems, {}, &Problem::node);

  // Without a leader, the store may be outdated, and no command can change it.
  if (facts.has_leader) {
    add_ingress_subnet_fix(store, report.problems);
    check_swarm_ca(store, facts, report.problems);
    check_single_manager(store, report);
    check_manager_count(store, facts, report.problems);
    check_services(store, facts.now, report);
  } else {
    report.problems.insert(report.problems.begin(), lost_quorum(store, facts));
  }
  return report;
}

}  // namespace panal
