#include "swarm/verdict/container_verdict.h"

#include <fmt/core.h>

#include "swarm/verdict/slot_faults.h"

namespace panal {

std::optional<PortFault> find_port_fault(const ContainerFacts& container) {
  if (container.status != ContainerStatus::kRunning || !container.listeners) return std::nullopt;
  PortUse use{.publishes_other_protocols = container.publishes_other_protocols};
  use.published.insert(container.published_ports.begin(), container.published_ports.end());
  use.routed.insert(container.routed_ports.begin(), container.routed_ports.end());
  return find_port_fault(use, *container.listeners);
}

std::string route_source_name(const ContainerFacts& container) {
  return container.service.empty() ? container.name : container.project + "/" + container.service;
}

static std::string describe_container_exit(const ContainerFacts& container) {
  return fmt::format("exited with code {}{}", container.exit_code,
                     container.is_out_of_memory ? " (out of memory)" : "");
}

static std::string describe_network_loss(const ContainerFacts& container) {
  const char* event = "was removed or replaced";
  if (container.network_loss == NetworkLoss::kStopped) event = "is not running";
  if (container.network_loss == NetworkLoss::kRestarted) event = "has restarted";
  return fmt::format("it has no network, because it shared that of {}, which {}", container.network_container,
                     event);
}

static void decide_on_container(const ContainerFacts& container, WorkloadVerdict& verdict) {
  const auto set_failing = [&verdict](WorkloadReason reason, std::string message) {
    verdict.state = WorkloadState::kFailing;
    verdict.reason = reason;
    verdict.message = std::move(message);
  };
  const ContainerStatus status = container.status;
  const bool should_keep_running = container.has_restart_policy || !container.service.empty();
  if (status == ContainerStatus::kUnknown) return;

  verdict.state = WorkloadState::kStopped;
  if (status == ContainerStatus::kStopped || status == ContainerStatus::kPaused) return;
  if (status == ContainerStatus::kNotStarted) {
    if (should_keep_running)
      set_failing(WorkloadReason::kNotStarted,
                  container.start_error.empty()
                      ? "a failed deployment has left it without a started container"
                      : "it cannot start: " + container.start_error);
  } else if (status == ContainerStatus::kExited) {
    verdict.exit_code = container.exit_code;
    if (should_keep_running && container.exit_code != 0)
      set_failing(WorkloadReason::kExited,
                  container.was_lost ? "it has not started after a power cut or a restart of the host"
                                     : "it has " + describe_container_exit(container));
  } else if (container.network_loss != NetworkLoss::kNone) {
    set_failing(WorkloadReason::kNetworkLost, describe_network_loss(container));
  } else if (container.failures >= kCrashLoopFailures) {
    verdict.exit_code = container.exit_code;
    set_failing(WorkloadReason::kCrashLoop,
                "it keeps restarting; its last run " + describe_container_exit(container));
  } else if (status == ContainerStatus::kUnhealthy) {
    set_failing(WorkloadReason::kUnhealthy, "its health check fails");
  } else if (const std::optional<PortFault> fault = find_port_fault(container)) {
    if (fault->is_overdue || fault->is_suspect)
      set_failing(WorkloadReason::kPortClosed, describe_port_fault(*fault, "container"));
    if (!fault->is_overdue) verdict.state = WorkloadState::kStarting;
  } else {
    verdict.state = status == ContainerStatus::kRunning ? WorkloadState::kWorking : WorkloadState::kStarting;
  }
}

WorkloadVerdict judge_container_facts(const ContainerFacts& container) {
  WorkloadVerdict verdict;
  verdict.type = WorkloadType::kContainer;
  verdict.id = container.id;
  verdict.name = container.name;
  verdict.image = container.image;
  verdict.group = container.project;
  decide_on_container(container, verdict);
  verdict.working = verdict.state == WorkloadState::kWorking ? 1 : 0;
  verdict.desired = verdict.state == WorkloadState::kStopped ? 0 : 1;
  return verdict;
}

WorkloadVerdict judge_container(const NodeContainer& container) {
  WorkloadVerdict verdict = judge_container_facts(container.facts);
  verdict.node_id = container.node_id;
  verdict.node = container.node;
  if (!container.is_node_down) return verdict;
  verdict.state = WorkloadState::kUnknown;
  verdict.reason = WorkloadReason::kNodeDown;
  verdict.message = "its node is down";
  verdict.working = 0;
  return verdict;
}

}  // namespace panal
