#include "agent/engine_volumes.h"

#include <algorithm>

#include "agent/task_container.h"
#include "agent/volumes/access.h"
#include "base/log.h"
#include "base/text.h"
#include "container/cgroup_path.h"

namespace panal {

static constexpr Duration kHookTimeout = 30s;
// How long a start or a `docker cp` may keep the volume mounted after its containers have stopped.
static constexpr Duration kReleaseTimeout = 1min;

// A container that is still starting is described by the cgroup that it will get.
static VolumeUser as_user(const Container& container) {
  const std::string cgroup = is_up(container.state.phase)
                                 ? cgroup_of(container)
                                 : cgroup_path(container.host.cgroup_parent, container.id);
  return {container.id, cgroup, container.state.phase == Phase::kPaused};
}

static bool mounts_path(const Container& container, const std::string& path) {
  return std::ranges::any_of(container.mounts, [&path](const MountPoint& mount) {
    return mount.type == "volume" && mount.source == path;
  });
}

// A container that is not running still has its volumes mounted while it starts or exits, and while a `docker
// cp` holds a lease on its file system.
static bool may_have_mounts(const LiveContainer& live) {
  return lifecycle::holds_resources(live.state()) || !live.leases.empty();
}

void EngineVolumes::connect(VolumeAccess& access) {
  access_ = &access;
  // The driver lives as long as the daemon, so the pointer owns nothing.
  deps_.volumes.add_driver(kClusterVolumeDriver,
                           std::shared_ptr<VolumeDriver>(std::shared_ptr<void>(), this));
  deps_.containers.changed.subscribe_permanently(std::bind_front(&EngineVolumes::on_container_changed, this));
}

void EngineVolumes::on_container_changed(const Container& container) {
  for (const std::string& id : watched_) {
    if (!mounts_path(container, deps_.pool.data_path(id))) continue;
    // `starting` is needed only until the container runs. After that, containers_of() checks its state.
    if (const auto it = mounted_.find(id); it != mounted_.end() && is_up(container.state.phase))
      it->second.starting.erase(container.id);
    on_users_changed(id);
    changed_.notify(deps_.loop);
  }
}

// ---- Containers

// Returns the containers that use the volume with this ID: those that run with it, and those that mount() has
// admitted and that are still starting.
std::vector<LivePtr> EngineVolumes::containers_of(const std::string& id) const {
  const std::string path = deps_.pool.data_path(id);
  const auto mounted = mounted_.find(id);
  std::vector<LivePtr> containers;
  for (const auto& [container_id, live] : deps_.containers.all())
    if ((is_up(live->record.state.phase) && mounts_path(live->record, path)) ||
        (mounted != mounted_.end() && mounted->second.starting.contains(container_id) &&
         may_have_mounts(*live)))
      containers.push_back(live);
  return containers;
}

std::vector<VolumeUser> EngineVolumes::users(const std::string& id) {
  watched_.insert(id);
  std::vector<VolumeUser> users;
  for (const LivePtr& live : containers_of(id)) users.push_back(as_user(live->record));
  return users;
}

Task<Result<>> EngineVolumes::stop_users(std::string id) {
  watched_.insert(id);
  Result<> outcome;
  const auto stop = [&](LivePtr live) -> Task<void> {
    auto stopped =
        co_await deps_.containers.lifecycle().stop(live, /*timeout_seconds=*/std::nullopt, /*signal=*/"");
    if (!stopped && is_up(live->record.state.phase))
      outcome = fail(wrap("stop container " + live->record.name, stopped.error()));
    // kNotModified means that the container had already stopped, so restart() must not start it.
    const bool was_running = stopped || stopped.error().code != Code::kNotModified;
    if (was_running && !live->record.managed_by_swarm) stopped_.insert(live->record.id);
  };
  // A stop waits for a start that is in progress.
  Scope stops;
  for (const LivePtr& live : containers_of(id)) stops.spawn(stop(live));
  co_await stops.join();
  CO_TRYV(outcome);

  // The containers have stopped, but the engine has yet to release the volume by calling unmount().
  const auto is_released = [&] { return !mounted_.contains(id) && containers_of(id).empty(); };
  if (!co_await changed_.wait_until(deps_.loop, is_released, kReleaseTimeout))
    co_return fail(Code::kTimeout, "a container still has the volume mounted");
  co_return Result<>{};
}

Task<void> EngineVolumes::restart(std::string container_id) {
  // Only a container that stop_users() has really stopped is started. A container also counts as a user
  // during a `docker cp`, although it was not running.
  const LivePtr live = deps_.containers.records().get(container_id);
  if (stopped_.erase(container_id) == 0 || !live) co_return;
  const auto started = co_await deps_.containers.lifecycle().start(live);
  if (!started && started.error().code != Code::kNotModified)
    log::warn("failed to start a container again after a restore",
              {{"container", container_id}, {"error", started.error().message}});
}

Task<Result<>> EngineVolumes::run_hook(std::string id, std::string service_id, std::string command) {
  for (const LivePtr& live : containers_of(id)) {
    const Labels& labels = live->record.config.labels;
    const auto service = labels.find(kServiceLabel);
    if (live->record.state.phase != Phase::kRunning || !live->record.managed_by_swarm ||
        service == labels.end() || service->second != service_id)
      continue;
    ExecConfig config;
    config.cmd = {"/bin/sh", "-c", command};
    const auto result =
        co_await deps_.containers.execs().run_internal_command(live, std::move(config), kHookTimeout);
    if (!is_up(live->record.state.phase)) continue;  // A container that has stopped needs no hook.
    if (!result && result.error().code == Code::kTimeout)
      co_return fail(Code::kTimeout, "the command did not finish within " + format_go_duration(kHookTimeout));
    CO_TRYV(result);
    if (result->exit_code == 0) continue;
    const std::string_view output = trim(result->output);
    co_return fail(Code::kInternal, "the command exited with code " + std::to_string(result->exit_code) +
                                        (output.empty() ? "" : ": " + std::string(output)));
  }
  co_return Result<>{};
}

// ---- The engine's volumes

Task<Result<>> EngineVolumes::publish(std::string name) {
  bool created = false;
  CO_TRYV(co_await deps_.volumes.ensure(std::move(name), kClusterVolumeDriver, {}, {}, created));
  co_return Result<>{};
}

void EngineVolumes::unpublish(const std::string& name) {
  // The engine's record of this name belongs to another driver's volume, and must stay.
  if (has_other_volume(name)) return;
  if (const auto forgotten = deps_.volumes.forget(name); !forgotten)
    log::warn("failed to remove the record of a volume",
              {{"volume", name}, {"error", forgotten.error().message}});
}

bool EngineVolumes::has_other_volume(const std::string& name) {
  const auto it = deps_.volumes.all().find(name);
  return it != deps_.volumes.all().end() && it->second.driver != kClusterVolumeDriver;
}

Result<std::string> EngineVolumes::lock_local(const LocalVolumeLock& lock) {
  const std::string& name = lock.volume;
  TRY(const Volume* volume, deps_.volumes.find(name));
  // With the option "device", the volume's data is on a file system that is mounted from elsewhere.
  if (volume->driver != "local" || volume->options.contains("device"))
    return fail(Code::kInvalid, "volume " + name + " is not a local volume in the data root");
  if (const auto held = lock_owners_.find(name); held != lock_owners_.end()) {
    if (held->second == lock.owner) return volume->mountpoint;
    return fail(Code::kConflict, "volume " + name + " is being copied: try again later");
  }

  for (const auto& [id, live] : deps_.containers.records().all())
    if ((is_running(live->record.state.phase) || may_have_mounts(*live)) &&
        mounts_path(live->record, volume->mountpoint))
      return fail(Code::kConflict, "volume " + name + " is in use by running container " + live->record.name);
  restore_lock(lock);
  return volume->mountpoint;
}

void EngineVolumes::restore_lock(const LocalVolumeLock& lock) {
  lock_owners_[lock.volume] = lock.owner;
  deps_.volumes.lock(lock.volume);
}

void EngineVolumes::unlock_local(const LocalVolumeLock& lock) {
  const auto held = lock_owners_.find(lock.volume);
  if (held == lock_owners_.end() || held->second != lock.owner) return;
  lock_owners_.erase(held);
  deps_.volumes.unlock(lock.volume);
}

Task<Result<std::string>> EngineVolumes::create_local(LocalVolumeLock lock, Labels labels) {
  bool created = false;
  CO_TRYV(co_await deps_.volumes.ensure(lock.volume, "local", std::move(labels), {}, created));
  if (!created) co_return fail(Code::kConflict, "volume " + lock.volume + " already exists");
  CO_TRY(std::string dir, lock_local(lock));
  CO_TRYV(co_await deps_.volumes.sync());
  co_return dir;
}

Task<Result<>> EngineVolumes::remove_local(LocalVolumeLock lock) {
  // The `local` volume is already gone, which is not an error.
  if (!has_other_volume(lock.volume)) co_return Result<>{};
  CO_TRYV(lock_local(lock));
  // The engine refuses to remove a locked volume. Unlocking it is safe, because remove() drops the record
  // before anything else can run.
  deps_.volumes.unlock(lock.volume);
  const Volume volume = **deps_.volumes.find(lock.volume);
  const auto removed = co_await deps_.volumes.remove(lock.volume, /*force=*/true);
  restore_lock(lock);
  CO_TRYV(removed);
  deps_.volumes.discarded.emit(volume);
  co_return co_await deps_.volumes.sync();
}

void EngineVolumes::emit_event(const std::string& name, const std::string& action, Labels attributes) {
  attributes["driver"] = kClusterVolumeDriver;
  deps_.events.publish("volume", action, name, std::move(attributes));
}

// ---- The driver

bool EngineVolumes::owns(const std::string& name) const { return access_->owns(name); }

Task<Result<Volume>> EngineVolumes::create(Volume volume) {
  if (volume.anonymous) co_return fail(Code::kInvalid, "a volume of the driver panal needs a name");
  CO_TRY(const CopyPtr copy, co_await access_->ensure(volume.name, volume.labels, volume.options));
  volume.mountpoint = deps_.pool.data_path(copy->id());
  volume.labels = copy->volume.labels;
  volume.options = copy->volume.driver_options;
  volume.created = copy->volume.meta.created;
  co_return volume;
}

Task<Result<>> EngineVolumes::remove(Volume volume) { return access_->remove(std::move(volume.name)); }

Task<Result<std::string>> EngineVolumes::mount(Volume volume, std::string container_id) {
  CO_TRY(const LivePtr live, deps_.containers.find(container_id));
  CO_TRY(const std::string id, co_await access_->acquire(volume.name, as_user(live->record)));
  watched_.insert(id);
  Mounted& mounted = mounted_[id];
  mounted.name = volume.name;
  if (!is_up(live->record.state.phase)) mounted.starting.insert(container_id);
  co_return deps_.pool.data_path(id);
}

// The engine calls this when the last container has released the volume, which stop_users() waits for.
Task<Result<>> EngineVolumes::unmount(Volume volume) {
  std::erase_if(mounted_, [&volume](const auto& entry) { return entry.second.name == volume.name; });
  changed_.notify(deps_.loop);
  co_return Result<>{};
}

}  // namespace panal
