#include "sim/volumes/host.h"

#include <algorithm>
#include <csignal>

#include "base/log.h"
#include "base/version.h"

namespace panal::volume_sim {

using State = Database::State;

// ---- The machine

bool Host::is_frozen(const std::string& container_id) const {
  return std::ranges::any_of(leases_, [&](const auto& entry) {
    const Lease& lease = entry.second;
    return now() >= lease.deadline &&
           std::ranges::count(lease.users, container_id, &VolumeUser::container_id) > 0;
  });
}

bool Host::can_write(const std::string& container_id) const {
  return containers.at(container_id).state == State::kRunning && !is_asleep && !is_frozen(container_id);
}

void Host::exit_container(const std::string& container_id) {
  const auto container = containers.find(container_id);
  if (container == containers.end()) return;
  container->second.state = State::kExited;
  for (const std::string& volume_id : std::exchange(container->second.mounted, {}))
    if (on_users_changed) on_users_changed(volume_id);
}

void Host::lose_power() {
  for (auto& [id, container] : containers)
    if (container.state != State::kCreated) exit_container(id);
  leases_.clear();
  is_asleep = false;
  booted_ = world_.timeline.now;
}

Result<> Host::arm(const Lease& lease) {
  leases_[lease.key] = lease;
  return {};
}

std::vector<LeaseWatchdog::Lease> Host::leases() {
  std::vector<Lease> all;
  all.reserve(leases_.size());
  for (const auto& [key, lease] : leases_) all.push_back(lease);
  return all;
}

void Host::kill(const std::string& key) {
  const auto lease = leases_.extract(key);
  if (!lease) return;
  for (const VolumeUser& user : lease.mapped().users) exit_container(user.container_id);
}

// ---- The daemon

namespace {

std::unexpected<Error> process_gone() { return fail(Code::kCancelled, "the process is gone"); }

// Keeps a crashed process from reaching the watchdog while its coroutines finish.
class WatchdogClient final : public LeaseWatchdog {
 public:
  WatchdogClient(Host& host, const bool& is_dead) : host_(host), is_dead_(is_dead) {}
  BootTime now() const override { return host_.now(); }
  Result<> arm(const Lease& lease) override { return is_dead_ ? process_gone() : host_.arm(lease); }
  std::vector<Lease> leases() override { return host_.leases(); }
  void disarm(const std::string& key, const std::vector<VolumeUser>& users) override {
    if (!is_dead_) host_.disarm(key, users);
  }
  void kill(const std::string& key) override {
    if (!is_dead_) host_.kill(key);
  }

 private:
  Host& host_;
  const bool& is_dead_;
};

// What the engine and the executor of one process share.
struct DaemonState {
  sim::SimLoop& loop;
  Host& host;
  sim::Random random;
  bool is_dead = false;
  Event changed = {};

  // The database finishes its last transactions, unless it is frozen and has to be killed.
  Task<Result<>> stop(std::string container_id) {
    co_await loop.sleep(random.between(Duration(1ms), Duration(random.chance(0.05) ? 5s : 600ms)));
    if (is_dead) co_return process_gone();
    host.exit_container(container_id);
    changed.notify(loop);
    co_return Result<>{};
  }
};

class SimEngine final : public VolumeHost {
 public:
  explicit SimEngine(DaemonState& state) : state_(state), disk_(state.host.disk) {}

  std::vector<VolumeUser> users(const std::string& id) override {
    std::vector<VolumeUser> found;
    for (const auto& [container_id, container] : state_.host.containers)
      if (container.mounted.contains(id)) found.push_back({container_id, container_id});
    return found;
  }
  Task<Result<>> stop_users(std::string id) override {
    for (const VolumeUser& user : users(id)) CO_TRYV(co_await state_.stop(user.container_id));
    co_return Result<>{};
  }
  Task<void> restart(std::string) override { co_return; }
  Task<Result<>> run_hook(std::string, std::string, std::string) override { co_return Result<>{}; }
  Task<Result<>> publish(std::string) override { co_return Result<>{}; }
  void unpublish(const std::string&) override {}
  bool has_other_volume(const std::string& name) override { return disk_.local_volumes.contains(name); }
  Result<std::string> lock_local(const LocalVolumeLock& lock) override {
    return std::string(kLocalPathPrefix) + lock.volume;
  }
  void restore_lock(const LocalVolumeLock&) override {}
  void unlock_local(const LocalVolumeLock&) override {}
  Task<Result<std::string>> create_local(LocalVolumeLock lock, Labels) override {
    if (state_.is_dead) co_return process_gone();
    disk_.local_volumes.try_emplace(lock.volume);
    co_return lock_local(lock);
  }
  Task<Result<>> remove_local(LocalVolumeLock lock) override {
    if (state_.is_dead) co_return process_gone();
    disk_.local_volumes.erase(lock.volume);
    co_return Result<>{};
  }
  void emit_event(const std::string& name, const std::string& action, Labels) override {
    log::info("volume event", {{"volume", name}, {"action", action}});
  }

 private:
  DaemonState& state_;
  Disk& disk_;
};

class DatabaseExecutor final : public Executor {
 public:
  DatabaseExecutor(DaemonState& state, VolumeAccess& access, std::function<void(const Database&)> on_start)
      : state_(state), containers_(state.host.containers), access_(access), on_start_(std::move(on_start)) {}

  NodeDescription describe() override {
    return {.hostname = "node" + std::to_string(state_.host.index + 1),
            .architecture = "x86_64",
            .engine_version = kVersion};
  }
  void set_node(std::string, std::string, uint16_t) override { is_interrupted_ = false; }
  void interrupt() override {
    is_interrupted_ = true;
    state_.changed.notify(state_.loop);
  }
  Task<Result<>> apply_tables(const Assignments&) override { co_return Result<>{}; }

  Task<Result<std::string>> prepare(ClusterTask task) override {
    co_await state_.loop.sleep(state_.random.between(Duration(2ms), Duration(200ms)));
    if (state_.is_dead) co_return process_gone();
    containers_.try_emplace("c-" + task.meta.id, Database{task.meta.id, task.service_id, task.volumes, {}});
    co_return "c-" + task.meta.id;
  }

  Task<Result<>> start(std::string id) override {
    if (state_.is_dead || !containers_.contains(id)) co_return process_gone();
    containers_.at(id).state = State::kStarting;
    const auto mounted = co_await mount_volumes(id);
    if (mounted) co_await state_.loop.sleep(state_.random.between(Duration(5ms), Duration(300ms)));
    if (state_.is_dead) co_return process_gone();
    if (!mounted) state_.host.exit_container(id);
    CO_TRYV(mounted);
    if (!containers_.contains(id) || containers_.at(id).state != State::kStarting)
      co_return fail(Code::kConflict, "the container was killed");
    containers_.at(id).state = State::kRunning;
    for (const std::string& volume_id : containers_.at(id).mounted) state_.host.on_users_changed(volume_id);
    on_start_(containers_.at(id));
    co_return Result<>{};
  }

  Task<Result<Exit>> wait(std::string id, std::function<void(bool, int)> on_health) override {
    while (!state_.is_dead && !is_interrupted_) {
      if (stage(id) != Stage::kRunning) co_return Exit{128 + SIGKILL, ""};
      on_health(/*healthy=*/true, /*pid=*/1);
      (void)co_await state_.changed.wait(state_.loop);
    }
    co_return process_gone();
  }

  Task<Result<>> stop(std::string id) override { return state_.stop(std::move(id)); }

  Task<Result<>> remove(std::string id) override {
    if (state_.is_dead) co_return process_gone();
    state_.host.exit_container(id);
    containers_.erase(id);
    co_return Result<>{};
  }

  std::map<std::string, std::string> task_containers() override {
    std::map<std::string, std::string> ids;
    for (const auto& [id, container] : containers_) ids[container.task_id] = id;
    return ids;
  }

  Stage stage(const std::string& id) override {
    const auto container = containers_.find(id);
    if (container == containers_.end() || container->second.state < State::kRunning)
      return Stage::kNotStarted;
    return container->second.state == State::kRunning ? Stage::kRunning : Stage::kExited;
  }

 private:
  Task<Result<>> mount_volumes(std::string id) {
    for (const TaskVolume& volume : std::vector(containers_.at(id).volumes)) {
      const VolumeUser user{id, id};
      CO_TRY(const std::string volume_id, co_await access_.acquire(volume.name, user));
      if (state_.is_dead || !containers_.contains(id) || containers_.at(id).state != State::kStarting)
        co_return fail(Code::kConflict, "the container was killed");
      containers_.at(id).mounted.insert(volume_id);
    }
    co_return Result<>{};
  }

  DaemonState& state_;
  std::map<std::string, Database>& containers_;
  VolumeAccess& access_;
  const std::function<void(const Database&)> on_start_;
  bool is_interrupted_ = false;
};

class HostDaemon final : public sim::ProcessAddon {
 public:
  HostDaemon(sim::SimNode& node, sim::Process& process, Host& host, Ledger& ledger, sim::Random random,
             std::function<void(const Database&)> on_start)
      : state_{process.loop, host, random.fork(1)},
        storage_(process.loop, random.fork(2), host.disk, *node.files, ledger),
        watchdog_(host, state_.is_dead),
        engine_(state_),
        volumes_({process.loop, process.entropy, process.transport, storage_, storage_, watchdog_, engine_,
                  node.files, kRecordDirectory}),
        executor_(state_, volumes_.access(), std::move(on_start)) {
    // The engine learns of a start or an exit from its event loop.
    host.on_users_changed = [this](const std::string& volume_id) {
      state_.changed.notify(state_.loop);
      state_.loop.post([this, volume_id] { engine_.on_users_changed(volume_id); });
    };
  }

  Executor& executor() override { return executor_; }
  NodeVolumes* volumes() override { return &volumes_; }

  // A start that the crash has interrupted never completes.
  void die() override {
    state_.is_dead = true;
    state_.host.on_users_changed = nullptr;
    for (auto& [id, container] : state_.host.containers)
      if (container.state == State::kStarting) state_.host.exit_container(id);
    storage_.die();
    state_.changed.notify(state_.loop);
  }

 private:
  DaemonState state_;
  SimStorage storage_;
  WatchdogClient watchdog_;
  SimEngine engine_;
  NodeVolumes volumes_;
  DatabaseExecutor executor_;
};

}  // namespace

std::unique_ptr<sim::ProcessAddon> make_host_daemon(sim::SimNode& node, sim::Process& process, Host& host,
                                                    Ledger& ledger, sim::Random random,
                                                    std::function<void(const Database&)> on_start) {
  return std::make_unique<HostDaemon>(node, process, host, ledger, random, std::move(on_start));
}

}  // namespace panal::volume_sim
