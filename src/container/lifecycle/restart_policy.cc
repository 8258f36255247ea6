#include "container/lifecycle/restart_policy.h"

#include <algorithm>

#include "container/links.h"

namespace panal {

static constexpr Duration kFirstRestartBackoff = 100ms;
static constexpr Duration kMaxRestartBackoff = 60s;
static constexpr Duration kStableRunTime = 10s;

bool should_restart(const Container& c, Trigger trigger) {
  // A task runs only once, and the swarm replaces it with a new one.
  if (c.managed_by_swarm || c.is_build_step || c.desired_state == DesiredState::kRemoved) return false;
  // `docker restart` starts the container itself. If the daemon died before that, the next one starts it.
  if (c.desired_state == DesiredState::kRestart) return trigger == Trigger::kDaemonStart;
  const RestartPolicy& policy = c.host.restart_policy;
  const bool desired_running = c.desired_state == DesiredState::kRunning;
  if (policy.name == "always") {
    // As in Docker, "always" also restarts a manually stopped container when the daemon starts.
    const bool has_run = c.state.started_at != WallTime{};
    return desired_running || (trigger == Trigger::kDaemonStart && has_run);
  }
  if (policy.name == "unless-stopped") return desired_running;
  if (policy.name != "on-failure") return false;
  const bool failed = c.state.exit_code != 0 || c.state.interrupted;
  // A maximum of 0 means no limit.
  const bool retries_left = policy.maximum_retry_count == 0 || c.restart_count < policy.maximum_retry_count;
  return desired_running && failed && retries_left;
}

void apply_restart_policy(Container& c, Trigger trigger) {
  const bool restarts = should_restart(c, trigger);
  c.state.phase = restarts ? Phase::kRestarting : Phase::kExited;
  if (!restarts) return;
  // With any other desired state, the daemon's startup completes a `docker restart` or applies "always" to a
  // stopped container. Neither counts as a restart.
  if (c.desired_state == DesiredState::kRunning && !c.state.interrupted) ++c.restart_count;
  c.desired_state = DesiredState::kRunning;
}

Duration next_restart_backoff(Duration previous) {
  return std::clamp(previous * 2, kFirstRestartBackoff, kMaxRestartBackoff);
}

bool was_stable_run(const Container& c) { return c.state.finished_at - c.state.started_at > kStableRunTime; }

bool is_durable(const Container& c) { return !c.host.auto_remove && !c.is_build_step && !c.managed_by_swarm; }

bool restarts_after_reboot(const Container& c) {
  const std::string& policy = c.host.restart_policy.name;
  return is_durable(c) && !policy.empty() && policy != "no";
}

std::vector<std::string> namespace_dependencies(const Container& c) {
  static constexpr std::string_view kPrefix = "container:";
  std::vector<std::string> out;
  for (const std::string_view mode : {network_mode(c), std::string_view(c.host.pid_mode),
                                      std::string_view(c.host.ipc_mode), std::string_view(c.host.uts_mode)}) {
    if (!mode.starts_with(kPrefix)) continue;
    std::string other(mode.substr(kPrefix.size()));
    if (std::ranges::find(out, other) == out.end()) out.push_back(std::move(other));
  }
  return out;
}

std::vector<std::string> start_dependencies(const Container& c) {
  std::vector<std::string> out = namespace_dependencies(c);
  if (c.host.network_mode != "bridge") return out;  // other networks resolve links by DNS
  for (const auto& text : c.host.links)
    if (const auto link = parse_link(text)) out.push_back(link->target);
  return out;
}

}  // namespace panal
