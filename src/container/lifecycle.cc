#include "container/lifecycle.h"

#include <algorithm>

#include "container/links.h"

namespace panal {

bool should_restart(const Container& c, Trigger trigger) {
  // A task runs only once, and the swarm replaces it with a new one.
  if (c.managed_by_swarm || c.is_build_step || c.desired_state == DesiredState::kRemoved) return false;
  if (c.desired_state == DesiredState::kRestart) return trigger == Trigger::kDaemonStart;
  const RestartPolicy& policy = c.host.restart_policy;
  const bool desired_running = c.desired_state == DesiredState::kRunning;
  if (policy.name == "always") {
    const bool has_run = c.state.started_at != WallTime{};
    return desired_running || (trigger == Trigger::kDaemonStart && has_run);
  }
  if (policy.name == "unless-stopped") return desired_running;
  if (policy.name != "on-failure") return false;
  const bool failed = c.state.exit_code != 0 || c.state.interrupted;
  const bool retries_left = policy.maximum_retry_count == 0 || c.restart_count < policy.maximum_retry_count;
  return desired_running && failed && retries_left;
}

void begin_run(Container& c, WallTime now, const std::string& boot_id) {
  c.desired_state = DesiredState::kRunning;
  ContainerState& state = c.state;
  state.phase = Phase::kRunning;
  state.started_at = now;
  state.boot_id = boot_id;
  state.exit_code = 0;
  state.error.clear();
  state.oom_killed = false;
  state.interrupted = false;
  state.health = has_health_check(c) ? "starting" : "";
  state.health_failures = 0;
  state.health_log.clear();
}

void apply_restart_policy(Container& c, Trigger trigger) {
  const bool restarts = should_restart(c, trigger);
  c.state.phase = restarts ? Phase::kRestarting : Phase::kExited;
  if (!restarts) return;
  if (c.desired_state == DesiredState::kRunning && !c.state.interrupted) ++c.restart_count;
  c.desired_state = DesiredState::kRunning;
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

bool has_health_check(const Container& c) {
  const auto& check = c.config.healthcheck;
  return check && !check->test.empty() && check->test[0] != "NONE";
}

static Duration duration_or(int64_t ns, Duration fallback) { return ns > 0 ? Duration(ns) : fallback; }

Duration next_health_check_delay(const Container& c, WallTime now) {
  const HealthConfig& check = *c.config.healthcheck;
  const Duration interval = duration_or(check.interval, 30s);
  const Duration start_period_left = c.state.started_at + Duration(check.start_period) - now;
  if (c.state.health != "starting" || start_period_left <= Duration{0}) return interval;
  // The start interval applies only until the start period ends.
  return std::min(duration_or(check.start_interval, 5s), std::max(start_period_left, interval));
}

void record_health_result(Container& c, const HealthResult& result) {
  const HealthConfig& check = *c.config.healthcheck;
  ContainerState& state = c.state;
  state.health_log.push_back(result);
  if (state.health_log.size() > 5) state.health_log.erase(state.health_log.begin());
  if (result.exit_code == 0) {
    state.health = "healthy";
    state.health_failures = 0;
    return;
  }
  const bool starting =
      state.health == "starting" && result.start - state.started_at < Duration(check.start_period);
  if (starting) return;
  ++state.health_failures;
  if (state.health_failures >= (check.retries > 0 ? check.retries : 3)) state.health = "unhealthy";
}

}  // namespace panal
