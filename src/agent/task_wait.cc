// Decides when a started task counts as running, and reports how it exited.
#include <algorithm>

#include "agent/task_executor.h"
#include "base/text.h"
#include "engine/networks/listening_ports.h"

namespace panal {

// SwarmKit routes clients to a task without a health check as soon as its process starts, so every update
// refuses some connections. Panal waits until the task listens on its published TCP ports. A task without
// published ports must listen on a port that its image exposes, or on any port if there is none. The wait has
// a timeout; a task that starts more slowly needs a health check.
static constexpr Duration kListenTimeout = 5s, kAnyPortTimeout = 500ms, kMinListenPoll = 2ms,
                          kMaxListenPoll = 200ms;

static void add_tcp_port(std::set<uint16_t>& ports, std::string_view port) {
  if (port.ends_with("/tcp"))
    ports.insert(static_cast<uint16_t>(parse_int(port.substr(0, port.size() - 4)).value_or(0)));
}

std::set<uint16_t> TaskExecutor::published_ports(const Container& c) const {
  std::set<uint16_t> out;
  for (const auto& [port, bindings] : c.host.port_bindings) add_tcp_port(out, port);
  const auto label = c.config.labels.find(kServiceLabel);
  if (label == c.config.labels.end()) return out;
  for (const auto& service : assignments_.mesh_services)
    if (service.meta.id == label->second)
      for (const auto& p : service.ports)
        if (p.mode == "ingress" && p.protocol == "tcp") out.insert(static_cast<uint16_t>(p.target));
  return out;
}

bool TaskExecutor::is_accepting_connections(const Container& c, Duration waited) const {
  if (!c.state.health.empty() || waited >= kListenTimeout) return true;
  if (const auto published = published_ports(c); !published.empty())
    return is_listening_on_all(c.state.pid, published);
  const bool reachable =
      std::ranges::any_of(c.networks, [&](const auto& n) { return overlays_.contains(n.second.network_id); });
  if (!reachable) return true;
  std::set<uint16_t> exposed;
  for (const auto& [port, nothing] : c.config.exposed_ports) add_tcp_port(exposed, port);
  return (exposed.empty() && waited >= kAnyPortTimeout) || is_listening_externally(c.state.pid, exposed);
}

Task<Result<Executor::Exit>> TaskExecutor::wait(std::string id, std::function<void(bool, int)> on_health) {
  CO_TRY(const LivePtr live, deps_.containers.find(id));
  const uint64_t exit_count = live->exit_count;
  const MonoTime start_time = deps_.loop.now();
  std::optional<Duration> poll_interval = kMinListenPoll;  // Unset once the task listens.
  while (live->exit_count == exit_count && live->record.state.phase != Phase::kExited && !live->removed) {
    if (interrupted_) co_return fail(Code::kCancelled, "the swarm agent is shutting down");
    const std::string& health = live->record.state.health;
    if (health == "unhealthy") {  // The leader replaces an unhealthy task.
      if (const auto stopped = co_await stop(id); !stopped && interrupted_)
        co_return std::unexpected(stopped.error());
      const int code = live->record.state.exit_code;
      const std::string exit = code == 0 ? "" : "non-zero exit (" + std::to_string(code) + "): ";
      co_return Exit{code, "task: " + exit + "dockerexec: unhealthy container"};
    }
    if (live->record.state.phase == Phase::kRunning) {
      if (poll_interval && is_accepting_connections(live->record, deps_.loop.now() - start_time))
        poll_interval.reset();
      if (!poll_interval) on_health(health.empty() || health == "healthy", live->record.state.pid);
    }
    (void)co_await live->changed.wait(deps_.loop, poll_interval);
    if (poll_interval) poll_interval = std::min<Duration>(*poll_interval * 2, kMaxListenPoll);
  }
  // After `docker restart`, the leader starts a new task instead.
  if (live->record.desired_state == DesiredState::kRestart)
    co_return Exit{live->record.state.exit_code, "task: the container was restarted manually"};
  std::string error =
      live->record.state.oom_killed && live->record.state.exit_code != 0
          ? "task: non-zero exit (" + std::to_string(live->record.state.exit_code) + "): out of memory"
          : "";
  co_return Exit{live->record.state.exit_code, error};
}

}  // namespace panal
