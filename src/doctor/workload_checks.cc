#include "doctor/workload_checks.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "base/text.h"
#include "doctor/causes.h"
#include "doctor/stack_advice.h"
#include "manager/project_findings.h"
#include "model/cluster_state.h"
#include "model/loopback_ports.h"
#include "swarm/stacks/home.h"
#include "swarm/verdict/service_verdict.h"

namespace panal {

// Returns the port that was probably meant, if there is only one candidate.
static std::optional<uint16_t> find_intended_port(const PortFault& fault) {
  const bool is_obvious = fault.closed.size() == 1 && !is_on_loopback(fault, fault.closed.front()) &&
                          !has_lost_port(fault) && fault.listeners.reachable.size() == 1;
  return is_obvious ? std::optional(fault.listeners.reachable.front()) : std::nullopt;
}

static std::string closed_port_advice(const PortFault& fault, const std::string& route) {
  if (std::ranges::count(fault.closed, 0) > 0)
    return "Add the port to " + route + " (port=NUMBER in a panal.ingress label).";
  if (std::ranges::any_of(fault.closed, [&fault](uint16_t closed) { return is_on_loopback(fault, closed); }))
    return "Make the program listen on 0.0.0.0 instead of a loopback address.";
  if (has_lost_port(fault))
    return "The program has stopped listening. Find the cause in its output, and restart it.";

  const std::string slow_start = "A server that starts slowly needs a health check. ";
  const std::optional<uint16_t> port = find_intended_port(fault);
  if (!port)
    return slow_start +
           "Otherwise, make the program listen on that port, or use the port on which it listens.";
  const std::string correction =
      route.empty() ? "publish it instead"
                    : fmt::format("use it for {} (port={} in a panal.ingress label)", route, *port);
  return fmt::format(
      "{}Only if {} is the port for clients, and not a debug or management port, {}. Otherwise, make the "
      "program listen on {}.",
      slow_start, *port, correction, fault.closed.front());
}

// `route` names the route that uses a closed port, and is empty if there is none.
static std::string closed_port_fix(const PortFault& fault, const std::string& route) {
  return fmt::format("{} If the port is meant to be closed, set the label {}=no.",
                     closed_port_advice(fault, route), kCheckPortsLabel);
}

static Alerting closed_port_alerting(const PortFault& fault) {
  return fault.may_be_slow_start ? Alerting::kHeld : Alerting::kNormal;
}

// Returns an empty string unless the correction is obvious.
static std::string republish_command(const ServiceSpec& spec, const PortFault& fault) {
  const std::optional<uint16_t> target = find_intended_port(fault);
  if (!target) return {};
  std::string additions;
  for (const PortConfig& port : spec.ports) {
    if (port.protocol != "tcp") continue;
    // A published port that listens has a purpose of its own.
    if (port.target == *target) return {};
    if (port.target != fault.closed.front()) continue;
    // The short syntax would publish these on every address of every node.
    if (port.mode == PublishMode::kHost || is_loopback_port(port)) return {};
    additions += port.published == 0 ? fmt::format(" --publish-add {}", *target)
                                     : fmt::format(" --publish-add {}:{}", port.published, *target);
  }
  if (additions.empty()) return {};
  return fmt::format("panal service update --publish-rm {}{} {}", fault.closed.front(), additions,
                     shell_quote(spec.name));
}

static Problem service_port_problem(const Service& service, const ServicePorts& ports) {
  const PortFault& fault = *ports.fault;
  const std::string& name = service.spec.name;
  // The command would leave a route on the closed port.
  std::string command = ports.routes.empty() ? republish_command(service.spec, fault) : "";
  if (command.empty()) command = "panal service logs --tail 20 " + shell_quote(name);
  Problem problem{
      .kind = ProblemKind::kServicePortClosed,
      .message =
          fmt::format("The service {} refuses connections: {}.", name, describe_port_fault(fault, "task")),
      .fix = closed_port_fix(fault, ports.routes.empty() ? "" : "the route " + ports.routes.front()),
      .commands = {command},
      .object = "service/" + name,
      .extent = ports.is_total ? ProblemExtent::kTotal : ProblemExtent::kPartial,
      .alerting = closed_port_alerting(fault)};
  advise_on_stack_file(service, problem);
  return problem;
}

// find_paused_task() must have a result.
static Problem paused_task_problem(const Store& store, const Service& service, const ServicePorts& ports) {
  const ClusterTask& task = *find_paused_task(store, ports);
  const std::string node = display_name(*store.node(task.node_id));
  const auto is_running = [&store](const std::string& id) {
    return should_run(*store.task(id)) && store.task(id)->status.state == TaskState::kRunning;
  };
  const auto running = static_cast<uint64_t>(
      std::ranges::count_if(store.indexes.tasks_by_service(service.meta.id), is_running));
  const std::string slot = task.slot == 0 ? task.node_id : std::to_string(task.slot);
  return {.kind = ProblemKind::kTaskPaused,
          .message = fmt::format("The service {} does not work: {}. Requests to a paused task time out.",
                                 service.spec.name, describe_paused_tasks(store, ports)),
          .fix = "Unpause its container. To take the service out of use, scale it to 0 instead.",
          .commands = {"panal unpause " + shell_quote(task.service_name + "." + slot + "." + task.meta.id)},
          .node = node,
          .object = "service/" + service.spec.name,
          .run_on = node,
          .extent = ports.paused_tasks < running ? ProblemExtent::kPartial : ProblemExtent::kTotal,
          .caused_by = {ProblemSubject::node(task.node_id)}};
}

// Returns null unless `panal deploy` manages the container's project.
static const StackHistory* find_deployed_project(const Store& store, const NodeContainer& container) {
  const auto found = store.stacks.find(container.facts.project);
  if (found == store.stacks.end() || !found->second.home || !found->second.current_home()) return nullptr;
  const Node* home = stacks::find_home_node(store, *found->second.home);
  return home && home->meta.id == container.node_id ? &found->second : nullptr;
}

// Compose lacks the variables that are stored with a deployed project. A rollback has them, and needs no copy
// of the project's files.
static void advise_on_recreation(const Store* store, const NodeContainer& container, Problem& problem) {
  const ContainerFacts& facts = container.facts;
  problem.fix = fmt::format("It cannot restart without {}. ", facts.network_container);
  if (const StackHistory* history = store ? find_deployed_project(*store, container) : nullptr) {
    problem.fix +=
        "Once a container runs in that one's place, deploy the project's current revision again, which "
        "recreates it with the stored variables.";
    problem.commands = {
        fmt::format("panal stack rollback {} {}", shell_quote(facts.project), history->latest())};
    problem.run_on.clear();
  } else if (!store && !container.node_id.empty()) {
    problem.fix +=
        "It must be recreated. A manager knows how its project is deployed, and shows the command.";
    problem.commands = {"panal doctor"};
    problem.run_on.clear();
  } else {
    problem.fix +=
        "Recreate it, in the directory of its Compose project. If only a tool such as Portainer has its "
        "files, deploy it there or in the web UI instead.";
    problem.commands = {fmt::format("panal compose -p {} up -d --force-recreate {}",
                                    shell_quote(facts.project), shell_quote(facts.service))};
  }
}

static void advise_on_network_loss(const Store* store, const NodeContainer& container, Problem& problem) {
  const ContainerFacts& facts = container.facts;
  const std::string name = shell_quote(facts.name);
  const std::string& owner = facts.network_container;
  if (facts.network_loss == NetworkLoss::kRestarted) {
    problem.fix = fmt::format("Restart it, so that it joins the new network of {}.", owner);
    problem.commands = {"panal restart " + name};
    problem.remedy = Remedy::kRun;
  } else if (facts.network_loss == NetworkLoss::kStopped) {
    problem.fix = fmt::format(
        "Start {0}, and then restart this container. If {0} is meant to be stopped, stop this one too.",
        owner);
    problem.commands = {"panal start " + shell_quote(owner), "panal restart " + name};
  } else if (facts.service.empty()) {
    problem.fix = fmt::format(
        "It cannot restart without {}. Create it again with the same options, and with `--network "
        "container:NAME` for the container that has taken that one's place.",
        owner);
    problem.commands = {"panal inspect " + name};
  } else {
    advise_on_recreation(store, container, problem);
  }
}

// The problem stays while the node is down, because nothing has shown that it has ended.
static Problem container_problem(const Store* store, const NodeContainer& container,
                                 const WorkloadVerdict& verdict) {
  const ContainerFacts& facts = container.facts;
  const std::string name = shell_quote(facts.name);
  Problem problem{
      .kind = ProblemKind::kContainer,
      .message = fmt::format("The container {} on {} {}: {}.", facts.name, container.node,
                             container.is_node_down ? "was failing when its node went down" : "is failing",
                             verdict.message),
      .fix = "Find the cause in its output, and fix it. If the container is not needed, stop or remove it.",
      .commands = {"panal logs --tail 20 " + name},
      .node = container.node,
      .object = fmt::format("container/{}/{}", container.node_id.empty() ? "host" : container.node_id,
                            facts.service.empty() ? facts.name : lasting_compose_name(facts.name)),
      .run_on = container.node};
  if (verdict.reason == WorkloadReason::kPortClosed) {
    const PortFault fault = *find_port_fault(facts);
    const bool is_routed = std::ranges::count(facts.routed_ports, fault.closed.front()) > 0;
    problem.kind = ProblemKind::kContainerPortClosed;
    problem.fix = closed_port_fix(fault, is_routed ? "its route" : "");
    problem.alerting = closed_port_alerting(fault);
    problem.caused_by = {ProblemSubject::node(container.node_id)};
    return problem;
  }

  problem.subject = container_subject(container.node_id, route_source_name(facts));
  problem.caused_by = causes_on_node(container.node_id);
  if (const StackHistory* history =
          store && is_unstarted_service(facts) ? find_deployed_project(*store, container) : nullptr) {
    problem.message = fmt::format("The service {} of the project {} is down: {}.", facts.service,
                                  facts.project, verdict.message);
    problem.fix = "Fix the cause of that failure, and deploy the project's current revision again.";
    problem.commands = {
        fmt::format("panal stack rollback {} {}", shell_quote(facts.project), history->latest())};
    problem.run_on.clear();
  } else if (facts.network_loss != NetworkLoss::kNone) {
    advise_on_network_loss(store, container, problem);
  } else if (!facts.awaited_mount.empty()) {
    // The start is no command of its own, because it must not be run while the disk is only late.
    problem.fix = fmt::format(
        "Mount the disk or share that has {}, and the container starts by itself. Only if its data is no "
        "longer on that disk, "
        "run `panal start {}`, which uses whatever is at that path now.",
        facts.awaited_mount, name);
    problem.commands = {"mount " + shell_quote(facts.awaited_mount)};
  } else if (facts.was_lost && !facts.has_restart_policy) {
    problem.fix =
        "It has no restart policy. Start it, and add `restart: unless-stopped` to its service in the Compose "
        "file, so that it starts with the host.";
    problem.commands = {"panal start " + name};
  } else if (verdict.reason == WorkloadReason::kUnhealthy) {
    problem.commands.push_back("panal inspect --format '{{json .State.Health}}' " + name);
  } else if (verdict.reason != WorkloadReason::kCrashLoop) {
    problem.fix = "Fix the cause and start it again. If the container is not needed, remove it.";
    problem.commands.push_back("panal start " + name);
  }
  return problem;
}

static void note_unchecked_workloads(const WorkloadFindings& findings, DoctorReport& report) {
  if (findings.source != WorkloadFindings::Source::kLeader)
    report.notes.emplace_back(
        "The ports of services and the containers on other nodes were not checked, because the leader has "
        "not responded.");
  if (const uint64_t count = findings.unreported_node_count; count > 0) {
    const uint64_t unnamed = count - findings.unreported_nodes.size();
    report.notes.push_back(fmt::format(
        "The containers and the tasks' ports were not checked on nodes that have not reported yet: {}{}.",
        join(findings.unreported_nodes, ", "), unnamed == 0 ? "" : fmt::format(" and {} more", unnamed)));
  }
  if (findings.omitted_containers > 0)
    report.notes.push_back(fmt::format("{} more containers are failing.", findings.omitted_containers));
}

static Problem missing_health_check_hint(const std::vector<std::string>& names) {
  return {.kind = ProblemKind::kNoHealthCheck,
          .message =
              fmt::format("These workloads have routes but no health check, so they count as working even "
                          "while they hang: {}{}.",
                          join(names, ", "), names.size() < kMaxUncheckedSites ? "" : ", and possibly more"),
          .fix = fmt::format("Give each a health check that sends it a request. The label {}=no ends this "
                             "hint, and the check of its ports.",
                             kCheckPortsLabel),
          .commands = {}};
}

void check_workloads(const Store* store, const WorkloadFindings& findings, DoctorReport& report) {
  if (store) {
    for (const auto& [id, ports] : findings.ports) {
      const Service* service = store->service(id);
      if (!service) continue;
      if (ports.is_failing()) report.problems.push_back(service_port_problem(*service, ports));
      if (find_paused_task(*store, ports))
        report.problems.push_back(paused_task_problem(*store, *service, ports));
    }
    note_unchecked_workloads(findings, report);
  }
  if (!findings.without_health_check.empty())
    report.hints.push_back(missing_health_check_hint(findings.without_health_check));

  std::set<std::string> objects;
  for (const NodeContainer& container : findings.containers) {
    const WorkloadVerdict verdict = judge_container_facts(container.facts);
    if (verdict.state != WorkloadState::kFailing) continue;
    Problem problem = container_problem(store, container, verdict);
    if (objects.insert(problem.object).second) report.problems.push_back(std::move(problem));
  }
}

}  // namespace panal
