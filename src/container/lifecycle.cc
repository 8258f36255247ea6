#include "container/lifecycle.h"

#include <algorithm>

#include "container/links.h"

namespace panal {

bool follows(const Container& c, Moment moment) {
  // A task lives once: the swarm makes another one in its place.
  if (c.managed_by_swarm || c.of_build || c.wish == Wish::kGone) return false;
  if (c.wish == Wish::kAgain) return moment == Moment::kDaemonStart;
  const RestartPolicy& policy = c.host.restart_policy;
  const bool wanted = c.wish == Wish::kUp;
  if (policy.name == "always") {
    const bool has_lived = c.state.started_at != WallTime{};
    return wanted || (moment == Moment::kDaemonStart && has_lived);
  }
  if (policy.name == "unless-stopped") return wanted;
  if (policy.name != "on-failure") return false;
  const bool failed = c.state.exit_code != 0 || c.state.cut_short;
  const bool repairs_left = policy.maximum_retry_count == 0 || c.restart_count < policy.maximum_retry_count;
  return wanted && failed && repairs_left;
}

void begin_life(Container& c, WallTime now, const std::string& boot) {
  c.wish = Wish::kUp;
  ContainerState& s = c.state;
  s.phase = Phase::kRunning;
  s.started_at = now;
  s.boot = boot;
  s.exit_code = 0;
  s.error.clear();
  s.oom_killed = false;
  s.cut_short = false;
  s.health = has_health_check(c) ? "starting" : "";
  s.health_failures = 0;
  s.health_log.clear();
}

void come_to_rest(Container& c, Moment moment) {
  const bool again = follows(c, moment);
  c.state.phase = again ? Phase::kRestarting : Phase::kExited;
  if (!again) return;
  if (c.wish == Wish::kUp && !c.state.cut_short) ++c.restart_count;
  c.wish = Wish::kUp;
}

std::vector<std::string> shares_with(const Container& c) {
  static constexpr std::string_view kOther = "container:";
  std::vector<std::string> out;
  for (const std::string_view mode : {network_mode(c), std::string_view(c.host.pid_mode),
                                      std::string_view(c.host.ipc_mode), std::string_view(c.host.uts_mode)}) {
    if (!mode.starts_with(kOther)) continue;
    std::string other(mode.substr(kOther.size()));
    if (std::ranges::find(out, other) == out.end()) out.push_back(std::move(other));
  }
  return out;
}

std::vector<std::string> needs(const Container& c) {
  std::vector<std::string> out = shares_with(c);
  if (c.host.network_mode != "bridge") return out;  // elsewhere a link is a name that is looked up when used
  for (const auto& text : c.host.links)
    if (const auto link = parse_link(text)) out.push_back(link->target);
  return out;
}

bool has_health_check(const Container& c) {
  const auto& check = c.config.healthcheck;
  return check && !check->test.empty() && check->test[0] != "NONE";
}

static Duration given_or(int64_t ns, Duration otherwise) { return ns > 0 ? Duration(ns) : otherwise; }

Duration until_health_check(const Container& c, WallTime now) {
  const HealthConfig& check = *c.config.healthcheck;
  const Duration interval = given_or(check.interval, 30s);
  const Duration start_left = c.state.started_at + Duration(check.start_period) - now;
  if (c.state.health != "starting" || start_left <= Duration{0}) return interval;
  // The start's own pace ends with the start.
  return std::min(given_or(check.start_interval, 5s), std::max(start_left, interval));
}

void take_health(Container& c, const HealthResult& result) {
  const HealthConfig& check = *c.config.healthcheck;
  ContainerState& s = c.state;
  s.health_log.push_back(result);
  if (s.health_log.size() > 5) s.health_log.erase(s.health_log.begin());
  if (result.exit_code == 0) {
    s.health = "healthy";
    s.health_failures = 0;
    return;
  }
  const bool starting = s.health == "starting" && result.start - s.started_at < Duration(check.start_period);
  if (starting) return;
  ++s.health_failures;
  if (s.health_failures >= (check.retries > 0 ? check.retries : 3)) s.health = "unhealthy";
}

}  // namespace panal
