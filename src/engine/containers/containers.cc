#include "engine/containers/containers.h"

#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "base/path.h"
#include "base/text.h"
#include "container/links.h"
#include "engine/containers/mount_id.h"

namespace panal {

Containers::Containers(Loop& loop, Entropy& entropy, Runtime& runtime, LayerStore& layers, RootfsFiles& files,
                       Database& db, Events& events, Images& images, Networks& networks, Volumes& volumes,
                       ContainerSettings settings)
    : loop_(loop),
      entropy_(entropy),
      runtime_(runtime),
      layers_(layers),
      files_(files),
      records_(loop, db),
      events_(events),
      images_(images),
      networks_(networks),
      volumes_(volumes),
      settings_(std::move(settings)),
      conmon_pool_(loop, entropy, runtime, settings_.containers_dir, settings_.execs_dir),
      logs_(loop, settings_.log, settings_.containers_dir, settings_.boot_id) {
  runtime_.on_exit([this](std::string id, int code) { scope_.spawn(on_process_exit(std::move(id), code)); });
  runtime_.on_oom([this](std::string id) { scope_.spawn(on_oom_kill(std::move(id))); });
  runtime_.on_log_rotation([this](std::string id) {
    if (const auto it = containers_.find(id); it != containers_.end()) logs_.on_rotated(it->second);
  });
  networks_.set_link_resolver(*this);
  networks_.set_static_allocations(*this);
}
Containers::~Containers() = default;

Result<> Containers::load() {
  TRYV(make_dirs(settings_.containers_dir, 0710));
  TRYV(make_dirs(settings_.execs_dir, 0700));
  TRY(const auto found, records_.load(has_unreadable_records_));
  for (const auto& live : found) {
    // A power loss may have kept the record but not its directory, which then held nothing durable.
    if (!exists(dir(live->record))) (void)make_dirs(dir(live->record), 0710);
    (void)ensure_mount_id(dir(live->record), live->record.id);  // a full disk must not stop the load
    live->layer_pin = std::make_unique<Images::Pin>(images_, all_layers(live->record));
    names_[live->record.name] = live->record.id;
    containers_[live->record.id] = live;
  }
  return {};
}

// The cgroup is outside systemd's slices and scopes, so a start needs no call to systemd and works without
// it.
std::string Containers::cgroup(const Container& c) const {
  if (!c.state.cgroup.empty()) return c.state.cgroup;
  const std::string& parent = c.host.cgroup_parent;
  return (parent.empty() ? "/panal" : parent.starts_with('/') ? parent : "/" + parent) + "/" + c.id;
}

void Containers::notify_changed(LivePtr live) {
  live->changed.notify(loop_);
  if (on_change) on_change(live->record);
}

void Containers::emit_event(const Container& c, std::string action,
                            std::map<std::string, std::string> extra) {
  extra.insert({{"name", c.name}, {"image", c.image_ref}});
  for (const auto& [key, value] : c.config.labels) extra.try_emplace(key, value);
  if (action.size() > 4096) action.resize(4096);  // an exec command can be long, and many events are buffered
  events_.publish("container", std::move(action), c.id, std::move(extra));
}

Result<LivePtr> Containers::find(const std::string& reference) const {
  const std::string name = reference.starts_with('/') ? reference.substr(1) : reference;
  if (auto it = containers_.find(name); it != containers_.end()) return it->second;
  if (auto it = names_.find(name); it != names_.end())
    if (auto found = containers_.find(it->second); found != containers_.end()) return found->second;
  if (!name.empty()) {
    auto it = containers_.lower_bound(name);
    if (it != containers_.end() && it->first.starts_with(name)) {
      auto next = std::next(it);
      if (next != containers_.end() && next->first.starts_with(name))
        return fail(Code::kInvalid, "multiple IDs found with provided prefix: " + name);
      return it->second;
    }
  }
  if (name.contains('/')) return find_linked(name);
  return fail(Code::kNotFound, "No such container: " + reference);
}

// The start time detects a PID that another process has reused.
Result<> Containers::send_signal(const Container& c, int signal) {
  if (c.state.pid <= 0 || runtime_.process_start_time(c.state.pid) != c.state.pid_start)
    return {};  // it has exited, and the exit event follows
  return runtime_.signal(c.state.pid, signal);
}

// Requires the mutex, and releases it before it waits for the exit. `desired_state` is stored before the
// signal is sent. It is unset if no user requested the stop.
Task<Result<>> Containers::stop_locked(LivePtr live, std::optional<int> timeout_seconds,
                                       std::string signal_name, std::optional<DesiredState> desired_state,
                                       AsyncMutex::Guard& lock) {
  const Container& c = live->record;
  if (live->restart_timer) loop_.cancel(*std::exchange(live->restart_timer, std::nullopt));
  if (c.state.phase == Phase::kRestarting) {
    records_.update_best_effort(live, [desired_state](Container& record) {
      record.state.phase = Phase::kExited;
      record.desired_state = desired_state.value_or(record.desired_state);
    });
    notify_changed(live);
    co_return co_await records_.sync(live);
  }
  if (!is_up(c.state.phase)) co_return fail(Code::kNotModified, "container already stopped");
  if (signal_name.empty()) signal_name = c.config.stop_signal.empty() ? "SIGTERM" : c.config.stop_signal;
  CO_TRY(const int signal, parse_signal(signal_name));
  const int timeout = timeout_seconds.value_or(c.config.stop_timeout.value_or(10));
  const Database::WriteSequence pending_sync =
      desired_state ? records_.set_desired_state(live, *desired_state) : 0;
  if (c.state.phase == Phase::kPaused) {
    (void)co_await runtime_.resume(c.id);
    records_.update_best_effort(live, [](Container& record) { record.state.phase = Phase::kRunning; });
  }
  const uint64_t run = live->exit_count;
  co_await loop_.sleep(startup_grace_left(c, loop_.wall_now()));
  (void)send_signal(c, signal);
  emit_event(c, "kill", {{"signal", std::to_string(signal)}});
  lock.release();
  const MonoTime deadline = loop_.now() + std::chrono::seconds(std::max(timeout, 0));
  bool killed = false;
  while (live->exit_count == run && !live->removed) {
    std::optional<Duration> remaining;
    if (killed)
      remaining = 10s;
    else if (timeout >= 0)
      remaining = std::max<Duration>(deadline - loop_.now(), Duration{0});
    const bool woken =
        remaining && *remaining == Duration{0} ? false : co_await live->changed.wait(loop_, remaining);
    if (woken || live->exit_count != run) continue;
    if (killed)
      co_return fail(Code::kTimeout, "cannot stop container: " + c.id +
                                         ": tried to kill container, but did not receive an exit event");
    killed = true;
    (void)send_signal(c, 9);
    if (c.state.phase == Phase::kPaused) (void)co_await runtime_.resume(c.id);  // paused during the stop
    emit_event(c, "kill", {{"signal", "9"}});
  }
  emit_event(c, "stop");
  co_return co_await records_.wait_for_sync(pending_sync);
}

Task<Result<>> Containers::stop(LivePtr live, std::optional<int> timeout_seconds, std::string signal) {
  auto lock = co_await live->mutex.lock(loop_);
  const auto desired_state = stopping_with_daemon_ ? std::nullopt : std::optional(DesiredState::kStopped);
  co_return co_await stop_locked(live, timeout_seconds, std::move(signal), desired_state, lock);
}

Task<Result<>> Containers::kill(LivePtr live, std::string signal_name) {
  CO_TRY(const int signal, parse_signal(signal_name.empty() ? "KILL" : signal_name));
  const Container& c = live->record;
  const int stop_signal =
      parse_signal(c.config.stop_signal.empty() ? "SIGTERM" : c.config.stop_signal).value_or(15);
  const bool terminates = signal == 9 || signal == stop_signal;
  if (c.state.phase == Phase::kRestarting) {  // there is no process to signal
    if (terminates) co_return co_await stop(live, std::nullopt, "");
    co_return Result<>{};
  }
  if (!is_up(c.state.phase))
    co_return fail(Code::kConflict, "cannot kill container: " + c.name + ": " + not_running_error(c).message);
  const Database::WriteSequence pending_sync =
      terminates ? records_.set_desired_state(live, DesiredState::kStopped) : 0;
  const uint64_t run = live->exit_count;
  if (auto sent = send_signal(c, signal); !sent)
    co_return fail(wrap("cannot kill container: " + c.id, sent.error()));
  if (c.state.phase == Phase::kPaused && terminates) {
    (void)co_await runtime_.resume(c.id);
    if (c.state.phase == Phase::kPaused)
      records_.update_best_effort(live, [](Container& record) { record.state.phase = Phase::kRunning; });
  }
  emit_event(c, "kill", {{"signal", std::to_string(signal)}});
  if (signal == 9)
    while (live->exit_count == run && !live->removed) {
      const bool woken = co_await live->changed.wait(loop_, 10s);
      if (!woken)
        co_return fail(Code::kTimeout, "cannot kill container: " + c.id +
                                           ": tried to kill container, but did not receive an exit event");
    }
  co_return co_await records_.wait_for_sync(pending_sync);
}

Task<Result<>> Containers::restart(LivePtr live, std::optional<int> timeout_seconds, std::string signal) {
  if (is_finished_task(live->record)) co_return std::unexpected(finished_task_error(live->record));
  Result<> stopped;
  {
    auto lock = co_await live->mutex.lock(loop_);
    // The pending restart is stored, so that an --rm container is not removed, and the next daemon starts the
    // container if this one dies.
    stopped = co_await stop_locked(live, timeout_seconds, std::move(signal), DesiredState::kRestart, lock);
  }
  if (!stopped && is_up(live->record.state.phase) && stopped.error().code != Code::kNotModified)
    co_return stopped;
  if (live->record.managed_by_swarm) co_return Result<>{};  // the swarm replaces the task
  auto lock = co_await live->mutex.lock(loop_);
  auto started = co_await start_by_request(live);
  if (!started && started.error().code != Code::kNotModified) co_return started;
  emit_event(live->record, "restart");
  if (!stopped && stopped.error().code != Code::kNotModified) co_return stopped;  // the sync has failed
  co_return Result<>{};
}

Task<Result<>> Containers::rename(LivePtr live, std::string name) {
  if (name.starts_with('/')) name = name.substr(1);
  if (name.empty()) co_return fail(Code::kInvalid, "Neither old nor new names may be empty");
  if (!is_valid_name(name))
    co_return fail(Code::kInvalid,
                   "Invalid container name (" + name + "), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed");
  auto lock = co_await live->mutex.lock(loop_);
  if (live->removed) co_return fail(Code::kNotFound, "No such container: " + live->record.name);
  if (live->record.name == name)
    co_return fail(Code::kInvalid, "Renaming a container with the same name as its current name");
  if (auto it = names_.find(name); it != names_.end())
    co_return fail(Code::kConflict,
                   "Conflict. The container name \"/" + name + "\" is already in use by container \"" +
                       it->second +
                       "\". You have to remove (or rename) that container to be able to reuse that name.");
  const std::string old = live->record.name;
  CO_TRYV(records_.update(live, [&](Container& record) {
    record.name = name;
    for (auto& [network, e] : record.networks) std::ranges::replace(e.dns_names, old, name);
    rename_references(record, live->record.id, old, name);
  }));
  names_.erase(old);
  names_[name] = live->record.id;
  networks_.endpoints().rename_container(live->record, old);
  for (const auto& [id, other] : containers_)
    if (refers_to(other->record, old))
      records_.update_best_effort(
          other, [&](Container& record) { rename_references(record, live->record.id, old, name); });
  emit_event(live->record, "rename", {{"oldName", "/" + old}});
  co_return co_await records_.sync(live);
}

Task<Result<>> Containers::remove(LivePtr live, bool force, bool volumes) {
  if (live->record.state.phase == Phase::kRemoving)
    co_return fail(Code::kConflict, "removal of container " + live->record.id + " is already in progress");
  const auto has_process = [&] { return is_up(live->record.state.phase); };
  if (has_process() && !force)
    co_return fail(Code::kConflict,
                   live->record.state.phase == Phase::kPaused
                       ? "cannot remove container \"/" + live->record.name +
                             "\": container is paused and must be unpaused first"
                       : "cannot remove container \"/" + live->record.name +
                             "\": container is running: stop the container before removing or force remove");
  if (live->record.state.phase == Phase::kRestarting && !force)
    co_return fail(Code::kConflict,
                   "cannot remove container \"/" + live->record.name +
                       "\": container is restarting: stop the container before removing or force remove");
  if (live->restart_timer) loop_.cancel(*std::exchange(live->restart_timer, std::nullopt));
  for (int attempt = 0;; ++attempt) {
    if (has_process()) {
      auto killed = co_await kill(live, "KILL");
      if (!killed && killed.error().code == Code::kTimeout) co_return killed;
    }
    auto lock = co_await live->mutex.lock(loop_);
    if (live->removed) co_return Result<>{};
    if (!has_process()) co_return co_await remove_locked(live, volumes);
    if (!force || attempt == 5)
      co_return fail(Code::kConflict, "cannot remove container \"/" + live->record.name +
                                          "\": it was restarted during the removal; stop it first");
  }
}

Task<Result<>> Containers::remove_files(std::string dir) {
  if (auto removed = co_await layers_.remove_rootfs(dir + "/rootfs"); !removed)
    log::warn("msg=\"failed to remove a root file system\" directory={} error=\"{}\"", dir,
              removed.error().message);
  auto work = [dir] { return remove_tree(dir); };
  co_return co_await blocking(loop_, work, Lane::kLong);
}

// Deletes the files of a removed container. After a crash, remove_orphans() deletes the rest.
Task<void> Containers::delete_files_in_background(std::string id) {
  deleting_.insert(id);
  if (auto removed = co_await remove_files(settings_.containers_dir + "/" + id); !removed)
    log::warn(
        "msg=\"failed to delete the files of a removed container; the next daemon start retries\" "
        "error=\"{}\"",
        removed.error().message);
  deleting_.erase(id);
}

// Limits how many --rm containers have their files deleted in the background.
static constexpr size_t kMaxBackgroundDeletions = 8;

Task<Result<>> Containers::remove_locked(LivePtr live, bool volumes, Leftovers leftovers) {
  const Container& c = live->record;
  if (live->restart_timer) loop_.cancel(*std::exchange(live->restart_timer, std::nullopt));
  // The write is best effort, because a removal must be able to free space on a full disk.
  records_.update_best_effort(live, [volumes](Container& record) {
    record.state.phase = Phase::kRemoving;
    record.desired_state = DesiredState::kRemoved;
    record.remove_volumes = volumes;
  });
  const Database::WriteSequence pending_sync = restarts_after_reboot(c) ? records_.begin_sync() : 0;
  const auto mark_dead = [&](const Error& reason) {
    // the removal can be retried
    records_.update_best_effort(live, [](Container& record) { record.state.phase = Phase::kDead; });
    return fail(wrap("container " + c.id, reason));
  };
  if (leftovers == Leftovers::kUnknown) {
    co_await cancel_file_operations(live);
    (void)co_await tear_down(live, Records::Write::kDelayed);
  }
  co_await logs_.wait_until_idle(live);
  if (!c.host.storage_opt.empty()) (void)settings_.set_quota(rootfs(c), 0);
  const bool in_background =
      leftovers == Leftovers::kFilesOnly &&
      deleting_.size() < kMaxBackgroundDeletions;  // with --rm, no client waits for the result
  if (auto removed = in_background ? Result<>{} : co_await remove_files(dir(c)); !removed)
    co_return mark_dead(removed.error());
  runtime_.clear_exit(c.id);
  if (!volumes)
    for (const auto& m : c.mounts)
      if (m.type == "volume") co_await volumes_.detach_from_container(m.name);
  if (auto erased = records_.erase(live); !erased) co_return mark_dead(erased.error());
  if (auto it = names_.find(c.name); it != names_.end() && it->second == c.id) names_.erase(it);
  containers_.erase(c.id);
  live->removed = true;
  if (in_background) scope_.spawn(delete_files_in_background(c.id));
  for (const auto& [id, exec] : live->execs) {
    execs_.erase(id);
    (void)remove_tree(conmon_pool_.exec_dir(id));
  }
  if (volumes)
    for (const auto& m : c.mounts) {
      auto v = m.type == "volume" ? volumes_.find(m.name) : fail(Code::kNotFound, "");
      if (v && (*v)->anonymous && containers_using_volume(m.name).empty())
        (void)co_await volumes_.remove(m.name, true);
    }
  emit_event(c, "destroy");
  notify_changed(live);
  co_return co_await records_.wait_for_sync(pending_sync);
}

Task<Result<>> Containers::release_from_build(LivePtr live) {
  auto lock = co_await live->mutex.lock(loop_);
  co_return records_.update(live, [](Container& record) { record.is_build_step = false; });
}

Task<Result<int>> Containers::wait(LivePtr live, std::string condition, std::function<bool()> is_cancelled) {
  const uint64_t run = live->exit_count;
  for (;;) {
    const Phase phase = live->record.state.phase;
    const bool stopped = phase == Phase::kCreated || phase == Phase::kExited || phase == Phase::kDead;
    if (live->removed) break;
    if (condition == "next-exit" && live->exit_count != run) break;
    if ((condition.empty() || condition == "not-running") && stopped && !live->mutex.locked()) break;
    if ((condition.empty() || condition == "not-running") && live->exit_count != run) break;
    if (is_cancelled && is_cancelled()) co_return fail(Code::kCancelled, "the client disconnected");
    (void)co_await live->changed.wait(loop_, is_cancelled ? std::optional<Duration>(30s) : std::nullopt);
  }
  co_return live->record.state.exit_code;
}

Task<Result<std::unique_ptr<AttachStream>>> Containers::attach(LivePtr live, bool want_stdin,
                                                               std::function<bool()> is_cancelled) {
  if (live->record.state.phase == Phase::kRunning && !live->mutex.locked())
    co_return co_await runtime_.attach(dir(live->record), want_stdin);
  if (live->record.state.phase == Phase::kPaused)
    co_return fail(Code::kConflict,
                   "container " + live->record.id + " is paused, unpause the container before attach");
  auto waiting = std::make_shared<LiveContainer::PendingAttach>();
  waiting->want_stdin = want_stdin;
  live->pending_attaches.push_back(waiting);
  while (!waiting->ready && !live->removed) {
    if (live->record.state.phase == Phase::kRunning && !live->mutex.locked()) {
      std::erase(live->pending_attaches, waiting);
      co_return co_await runtime_.attach(dir(live->record), want_stdin);
    }
    (void)co_await live->changed.wait(loop_, 1s);
    if (is_cancelled && is_cancelled()) break;
  }
  std::erase(live->pending_attaches, waiting);
  co_return std::move(waiting->attachment);  // null if it never started
}

Result<> Containers::resize(LivePtr live, int rows, int columns) {
  if (live->record.state.phase != Phase::kRunning) return std::unexpected(not_running_error(live->record));
  runtime_.resize(dir(live->record), rows, columns);
  emit_event(live->record, "resize", {{"height", std::to_string(rows)}, {"width", std::to_string(columns)}});
  return {};
}

std::string Containers::container_using_image(const std::string& image_id, bool& running) const {
  std::string stopped;
  running = false;
  for (const auto& [id, live] : containers_) {
    const bool mounts_image =
        std::ranges::any_of(live->record.mounts, [&](const MountPoint& m) { return m.image_id == image_id; });
    if (live->record.image_id != image_id && !mounts_image) continue;
    if (is_up(live->record.state.phase)) {
      running = true;
      return id.substr(0, 12);
    }
    stopped = id.substr(0, 12);
  }
  return stopped;
}

std::vector<std::string> Containers::containers_using_volume(const std::string& name) const {
  std::vector<std::string> out;
  for (const auto& [id, live] : containers_)
    for (const auto& m : live->record.mounts)
      if (m.type == "volume" && m.name == name) {
        out.push_back(id);
        break;
      }
  return out;
}

}  // namespace panal
