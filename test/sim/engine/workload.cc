#include "sim/engine/workload.h"

#include <fmt/format.h>

#include <array>

#include "engine/containers/transitions.h"

namespace panal::engine_sim {

static constexpr std::array kCommandNames = {"start", "stop",   "restart", "kill",   "pause",   "unpause",
                                             "rm",    "rm -f",  "rename",  "update", "connect", "disconnect",
                                             "stat",  "commit", "exec",    "wait"};

void Workload::send_random_command(Daemon& daemon) {
  const auto containers = daemon.containers.records().snapshot();
  if (containers.empty() || (containers.size() < 5 && random_.chance(0.25)))
    return daemon.requests.spawn(create(daemon));
  const auto command =
      random_.chance(0.2) ? Command::kStart : static_cast<Command>(random_.below(kCommandNames.size()));
  daemon.requests.spawn(send(daemon, random_.pick(containers), command));
}

HostConfig Workload::random_host_config(const Daemon& daemon) {
  static constexpr std::array kPolicies = {"no", "always", "unless-stopped", "on-failure"};
  HostConfig host;
  host.auto_remove = random_.chance(0.25);
  if (!host.auto_remove) host.restart_policy.name = random_.pick(kPolicies);
  if (random_.chance(0.3)) host.binds.push_back(kDeviceVolume + ":/device");
  if (random_.chance(0.2)) host.ipc_mode = "shareable";
  if (const auto others = daemon.containers.records().snapshot(); !others.empty() && random_.chance(0.15)) {
    host.network_mode = "container:" + random_.pick(others)->record.id;
    return host;
  }
  if (random_.chance(0.3)) host.network_mode = kUserNetwork;
  if (random_.chance(0.4)) {
    const std::string host_port = random_.chance(0.5) ? "8080" : "";  // several containers compete for it
    host.port_bindings["80/tcp"] = std::vector<PortBinding>{{"", host_port}};
  }
  return host;
}

Task<void> Workload::create(Daemon& daemon) {
  static constexpr std::array kPrograms = {"app", "app",      "app",      "app",
                                           "app", "stubborn", "stubborn", "missing"};
  ContainerConfig config;
  config.image = kImageId;
  config.cmd = std::vector<std::string>{random_.pick(kPrograms)};
  config.stop_timeout = 1;
  if (random_.chance(0.3)) config.volumes["/anonymous"] = {};
  if (random_.chance(0.15))
    config.healthcheck = HealthConfig{.test = {"CMD", "probe"}, .interval = 2'000'000'000};
  HostConfig host = random_host_config(daemon);
  auto origin = ContainerOrigin::kUser;
  if (host.restart_policy.name == "no" && random_.chance(0.5))
    origin = random_.chance(0.5) ? ContainerOrigin::kSwarm : ContainerOrigin::kBuild;

  machine_.note(fmt::format("create {}, restart={}, rm={}, network={:.16}", config.cmd->at(0),
                            host.restart_policy.name, host.auto_remove, host.network_mode));
  const auto created =
      co_await daemon.containers.create(random_name(), std::move(config), std::move(host), {}, origin);
  if (!created || daemon.io.dead) co_return;
  const LivePtr live = daemon.containers.records().get(created->id);
  if (!live) co_return;  // another user has removed it already
  Promises& promise = promises[created->id];
  promise.exists = is_durable(live->record) && promise.commands_sent == 0;
  if (random_.chance(0.8)) co_await send(daemon, live, Command::kStart);
}

Task<void> Workload::send(Daemon& daemon, LivePtr live, Command command) {
  const std::string label =
      fmt::format("{} {:.6}", kCommandNames.at(static_cast<size_t>(command)), live->record.id);
  const bool removes = command == Command::kRemove || command == Command::kForceRemove;
  Promises& promise = promises[live->record.id];
  const uint64_t number = ++promise.commands_sent;
  const bool was_idle = promise.commands_in_flight++ == 0;
  const bool disk_was_full = machine_.faults.disk_full;
  promise.desired_state = DesiredState::kNone;
  if (removes) promise.exists = false;

  machine_.note(label);
  const MonoTime sent = daemon.loop.now();
  const Result<> result = co_await execute(daemon, live, command);
  --promise.commands_in_flight;
  if (daemon.io.dead) co_return;  // the client gets no response
  machine_.note(label + ": " + (result ? "ok" : result.error().message));
  const bool needs_process = command == Command::kKill || command == Command::kExec;
  const bool in_transition =
      live->state() == lifecycle::State::kStarting || live->state() == lifecycle::State::kExiting;
  if (needs_process && in_transition && !result && result.error().code == Code::kConflict &&
      daemon.loop.now() - sent < kTransitionTimeout)
    machine_.violate(label + " is refused in the middle of a transition");
  if (!result) co_return;
  promise.removed |= removes;
  // On a full disk, a stop succeeds even though its record is written only later.
  if (!was_idle || number != promise.commands_sent || disk_was_full || machine_.faults.disk_full) co_return;
  if (command == Command::kStop) promise.desired_state = DesiredState::kStopped;
  if (command == Command::kStart) promise.desired_state = DesiredState::kRunning;
}

template <class T>
static Task<Result<>> without_value(Task<Result<T>> task) {
  CO_TRYV(co_await std::move(task));
  co_return Result<>{};
}

static Task<Result<>> run_exec(Execs& execs, LivePtr live) {
  CO_TRY(const ExecPtr exec, co_await execs.create(live, {.cmd = {"app"}}, {}));
  co_return co_await without_value(execs.start(exec, true));
}

Task<Result<>> Workload::execute(Daemon& daemon, LivePtr live, Command command) {
  static constexpr std::array kSignals = {"KILL", "TERM", "HUP"};
  Containers& containers = daemon.containers;
  Lifecycle& lifecycle = containers.lifecycle();
  const std::string network = random_.chance(0.7) ? kUserNetwork : "bridge";
  switch (command) {
    case Command::kStart:
      return lifecycle.start(live);
    case Command::kStop:
      return lifecycle.stop(live, random_.between(0, 2), "");
    case Command::kRestart:
      return lifecycle.restart(live, random_.between(0, 2), "");
    case Command::kKill:
      return lifecycle.kill(live, random_.pick(kSignals));
    case Command::kPause:
      return lifecycle.pause(live);
    case Command::kUnpause:
      return lifecycle.unpause(live);
    case Command::kRemove:
    case Command::kForceRemove:
      return lifecycle.remove(live, command == Command::kForceRemove, true);
    case Command::kRename:
      return containers.updates().rename(live, random_name());
    case Command::kUpdate: {
      UpdateRequest request;
      request.limits.cpu_shares = random_.between(2, 1024);
      return without_value(containers.updates().update(live, std::move(request)));
    }
    case Command::kConnect:
      return containers.networking().connect(live, network, {});
    case Command::kDisconnect:
      return containers.networking().disconnect(live, network, false);
    case Command::kStat:
      return without_value(containers.files().stat(live, "/"));
    case Command::kCommit:
      return containers.files().export_layer(live, ContainerFiles::Pause::kYes, nullptr);
    case Command::kExec:
      return run_exec(containers.execs(), live);
    case Command::kWait:
      return without_value(lifecycle.wait(
          live, WaitUntil::kNotRunning,
          [&daemon, deadline = daemon.loop.now() + 5s] { return daemon.loop.now() > deadline; }));
  }
  CHECK(false);
}

// A removal and a start are synced only if a restart policy depends on them.
void Workload::on_power_loss() {
  for (auto& [id, promise] : promises) promise.removed = false;
}

}  // namespace panal::engine_sim
