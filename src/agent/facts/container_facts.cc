#include "agent/facts/container_facts.h"

#include <algorithm>

#include "ca/acme/dns_challenge.h"
#include "container/lifecycle/health.h"
#include "container/oci_spec.h"
#include "container/runtimes.h"

namespace panal {

bool is_standalone_workload(const Container& c) {
  return !c.managed_by_swarm && !c.is_build_step && !c.is_system &&
         !c.config.labels.contains(acme::kDnsJobLabel);
}

bool may_hide_sockets(const Container& c) {
  const std::vector<std::string> forwarding = {"CAP_NET_ADMIN"};
  return !is_builtin_runtime(c.host.runtime) || !capability_set(c.host, forwarding).empty();
}

std::set<uint16_t> host_published_ports(const Container& c) {
  std::set<uint16_t> ports;
  for (const PublishedPort& port : c.ports)
    if (port.protocol == "tcp") ports.insert(port.port);
  return ports;
}

// Any container can inherit the project and the service from an image that Compose has built, but not
// "oneoff".
static void add_compose_service(const Container& c, ContainerFacts& facts) {
  const std::map<std::string, std::string>& labels = c.config.labels;
  const auto one_off = labels.find("com.docker.compose.oneoff");
  const auto project = labels.find("com.docker.compose.project");
  const auto service = labels.find("com.docker.compose.service");
  if (one_off == labels.end() || one_off->second == "True") return;
  if (project == labels.end() || service == labels.end()) return;
  facts.project = project->second;
  facts.service = service->second;
}

static ContainerStatus status_with_process(const Container& c, const lifecycle::Memory& memory,
                                           const RunHistory& history) {
  // The desired state is no evidence, because a process may survive the stop signal of `docker kill`.
  if (memory.stopping) return ContainerStatus::kStopped;
  if (c.state.phase == Phase::kPaused) return ContainerStatus::kPaused;
  if (history.is_in_crash_loop()) return ContainerStatus::kRestarting;
  if (history.is_unhealthy()) return ContainerStatus::kUnhealthy;
  return c.state.health == "starting" ? ContainerStatus::kStarting : ContainerStatus::kRunning;
}

static ContainerStatus status_without_process(const Container& c, const lifecycle::Memory& memory,
                                              const RunHistory& history) {
  const ContainerState& state = c.state;
  // The error of a failed start stays in the record after a stop.
  if (c.desired_state == DesiredState::kStopped || c.desired_state == DesiredState::kRestart)
    return ContainerStatus::kStopped;
  if (memory.hold)
    return memory.hold->reason == lifecycle::HoldReason::kData ? ContainerStatus::kNotStarted
                                                               : ContainerStatus::kStarting;
  if (!state.error.empty()) return ContainerStatus::kNotStarted;
  if (state.phase == Phase::kRestarting) {
    if (state.exit_code != 0 || state.interrupted || history.failures() > 0)
      return ContainerStatus::kRestarting;
    // After a success, the next run follows at once, and the gap is not worth two reports.
    return has_health_check(c) ? ContainerStatus::kStarting : ContainerStatus::kRunning;
  }
  if (memory.activity == lifecycle::Activity::kStarting) return ContainerStatus::kStarting;
  if (state.was_lost) return ContainerStatus::kExited;
  // A record from Docker has no boot ID, and does not say whether a shutdown has ended the run.
  const bool may_be_interrupted = state.interrupted || (state.boot_id.empty() && state.exit_code != 0);
  return may_be_interrupted ? ContainerStatus::kStopped : ContainerStatus::kExited;
}

static ContainerStatus observed_status(const Container& c, const lifecycle::Memory& memory,
                                       const RunHistory& history) {
  // A tool that restarts unhealthy containers must not make them look stopped.
  if (c.desired_state == DesiredState::kRestart && history.is_unhealthy()) return ContainerStatus::kUnhealthy;
  return is_up(c.state.phase) ? status_with_process(c, memory, history)
                              : status_without_process(c, memory, history);
}

// Nothing expects a container to run again unless it has a restart policy or a Compose service.
static bool is_worth_reporting(const Container& c, const ContainerFacts& facts) {
  const bool has_service = !facts.service.empty();
  // A failed first start leaves a Compose service down, whereas a failed `docker run` leaves only a remnant.
  if (c.state.phase == Phase::kCreated) return has_service && facts.status == ContainerStatus::kNotStarted;
  const bool has_ended = facts.status == ContainerStatus::kStopped ||
                         facts.status == ContainerStatus::kExited ||
                         facts.status == ContainerStatus::kNotStarted;
  return !has_ended || has_service || facts.has_restart_policy;
}

std::optional<ContainerFacts> make_container_facts(const Container& c, const lifecycle::Memory& memory,
                                                   const RunHistory& history,
                                                   const std::set<uint16_t>& routed_ports) {
  if (!is_standalone_workload(c) || lifecycle::is_marked_for_removal(lifecycle::state_of(c, memory)))
    return std::nullopt;
  ContainerFacts facts;
  facts.status = observed_status(c, memory, history);
  facts.has_restart_policy = restarts_after_reboot(c);
  add_compose_service(c, facts);
  if (!is_worth_reporting(c, facts)) return std::nullopt;

  facts.id = c.id;
  facts.name = c.name;
  facts.image = c.image_ref;
  facts.exit_code = history.exit_code();
  facts.is_out_of_memory = history.is_out_of_memory();
  if (facts.status == ContainerStatus::kStopped) return facts;
  facts.failures = history.failures();
  facts.was_lost = facts.status == ContainerStatus::kExited && c.state.was_lost;
  if (facts.status == ContainerStatus::kNotStarted)
    facts.start_error = memory.hold ? memory.hold->message : c.state.error;
  if (memory.hold) facts.awaited_mount = memory.hold->awaited_mount;
  if (!is_up(c.state.phase) || facts.status == ContainerStatus::kRestarting) return facts;

  const std::set<uint16_t> published = host_published_ports(c);
  facts.published_ports.assign(published.begin(), published.end());
  // FactObserver narrows this down if it knows the listeners.
  facts.publishes_other_protocols =
      std::ranges::any_of(c.ports, [](const PublishedPort& port) { return port.protocol != "tcp"; });
  facts.routed_ports.assign(routed_ports.begin(), routed_ports.end());
  return facts;
}

}  // namespace panal
