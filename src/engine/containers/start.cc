// Starts a container and handles its exit: sets up and tears down the root file system, the network and the
// runtime's state.
#include <unistd.h>

#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "container/cgroup_path.h"
#include "engine/containers/containers.h"
#include "engine/containers/host_devices.h"
#include "engine/containers/network_owner.h"
#include "engine/logs/log_files.h"

namespace panal {

Result<std::string> Containers::namespace_for(const Container& c, const std::string& mode,
                                              const char* kind) const {
  if (mode == "host") return std::string("host");
  if (!mode.starts_with("container:")) return std::string();
  TRY(const LivePtr other, find(mode.substr(10)));
  if (other->record.id == c.id)
    return fail(Code::kInvalid, std::string("cannot join own ") +
                                    (kind == std::string_view("net") ? "network" : kind) + " namespace");
  if (!is_up(other->record.state.phase) && kind == std::string_view("pid"))
    return fail(Code::kInternal,
                "failed to join PID namespace: container " + other->record.id + " is not running");
  if (!is_up(other->record.state.phase))
    return fail(Code::kConflict, "cannot join namespace of a non running container: container " +
                                     other->record.name + " is " +
                                     std::string(name_of(other->record.state.phase)));
  return "/proc/" + std::to_string(other->record.state.pid) + "/ns/" + kind;
}

std::string Containers::network_namespace(const Container& c) const {
  if (network_mode(c) == "host") return "host";
  if (joins_network(c)) {
    auto path = namespace_for(c, c.host.network_mode, "net");
    return path ? *path : "";
  }
  return networks_.namespace_path(c.id);
}

// Follows "container:" references to the container that owns /dev/shm. Rows of release 0.5.0 and earlier
// hold names instead of IDs, and reused names can form a cycle.
Result<std::string> Containers::shared_shm_path(const Container& c) const {
  const Container* owner = &c;
  for (std::set<std::string> seen; owner->host.ipc_mode.starts_with("container:");) {
    if (!seen.insert(owner->id).second)
      return fail(Code::kConflict, "failed to join IPC namespace: container " + owner->name +
                                       " refers back to itself through other containers");
    const auto next = find(owner->host.ipc_mode.substr(10));
    if (!next)
      return fail(Code::kConflict, "failed to join IPC namespace: container " + owner->name +
                                       " shares the namespace of a container that has been removed");
    owner = &(*next)->record;
  }
  if (owner->host.ipc_mode == "host") return std::string("/dev/shm");
  if (owner->host.ipc_mode == "shareable") return shm(*owner);
  return fail(
      Code::kInvalid,
      "container " + owner->id + ": non-shareable IPC (hint: use IpcMode:shareable for the donor container)");
}

// Containers that share an IPC namespace also share /dev/shm.
Result<> Containers::set_up_ipc(const Container& c, OciInputs& inputs) {
  TRY(inputs.ipc_ns, namespace_for(c, c.host.ipc_mode, "ipc"));
  if (c.host.ipc_mode == "shareable") TRYV(layers_.mount_shm(shm(c), c.host.shm_size, id_mapping(c)));
  if (c.host.ipc_mode == "shareable" || !inputs.ipc_ns.empty()) {
    TRY(inputs.shm_source, shared_shm_path(c));
  }
  return {};
}

static bool has_network_resources(const Container& c) {
  const auto has_interface = [](const auto& network) { return network.second.index >= 0; };
  return !c.ports.empty() || std::ranges::any_of(c.networks, has_interface);
}

Task<Leftovers> Containers::tear_down(LivePtr live, Records::Write write) {
  Container draft = live->record;
  const Leftovers leftovers = co_await tear_down(live, draft);
  if (has_network_resources(live->record))
    records_.update_best_effort(
        live, [&draft](Container& record) { copy_network_state(record, draft); }, write);
  co_return leftovers;
}

Task<Leftovers> Containers::tear_down(LivePtr live, Container& c) {
  (void)conmon_pool_.release(c.id);
  conmon_pool_.on_container_exited(c.id);
  const auto runtime_removed = co_await runtime_.remove(c.id, cgroup(c));
  if (!runtime_removed)
    log::warn("msg=\"failed to delete the container from the runtime\" container={} error=\"{}\"", c.id,
              runtime_removed.error().message);
  co_await tear_down_network(c);
  if (c.host.ipc_mode == "shareable") layers_.unmount_shm(shm(c));
  if (!live->file_operations.empty()) co_return Leftovers::kUnknown;  // the last operation unmounts
  co_await tear_down_mounts(c);
  const auto unmounted = co_await layers_.unmount_rootfs(rootfs(c));
  if (!unmounted)
    log::warn("msg=\"failed to unmount the root file system\" container={} error=\"{}\"", c.id,
              unmounted.error().message);
  const bool clean = runtime_removed && unmounted;
  co_return clean ? Leftovers::kFilesOnly : Leftovers::kUnknown;
}

static Task<void> connect_pending_attaches(Runtime& runtime, LivePtr live, std::string bundle) {
  for (auto& pending : std::exchange(live->pending_attaches, {})) {
    if (auto attachment = co_await runtime.attach(bundle, pending->want_stdin))
      pending->attachment = std::move(*attachment);
    pending->ready = true;
  }
}

static void remove_etc_files(const std::string& dir) {
  for (const char* file : {"/hosts", "/hostname", "/resolv.conf"}) ::unlink((dir + file).c_str());
}

static void set_etc_files(const std::string& dir, OciInputs& inputs) {
  inputs.hosts_file = dir + "/hosts";
  inputs.hostname_file = dir + "/hostname";
  inputs.resolv_file = dir + "/resolv.conf";
}

// Sets the cgroup and the host IDs of root for the next run.
static void assign_host_identity(Container& c, const IdMap& ids) {
  c.state.cgroup = cgroup_path(c.host.cgroup_parent, c.id);
  c.state.root_uid = ids.root_uid();
  c.state.root_gid = ids.root_gid();
}

static RuntimeCreateOptions make_create_options(const LiveContainer& live, const Container& c,
                                                OciInputs& inputs) {
  RuntimeCreateOptions out;
  out.config_json = oci_config(c, inputs);
  if (!live.secret_env.empty()) {
    inputs.link_env.insert(inputs.link_env.end(), live.secret_env.begin(), live.secret_env.end());
    out.secret_json = oci_config(c, inputs);
  }
  out.program = c.path;
  out.seccomp = std::move(inputs.seccomp);
  out.annotations = c.host.annotations;
  return out;
}

static constexpr int kStartFailed = 128;

// A shell's exit codes for a command that cannot run. The runtime reports the cause only as text.
static int exit_code_of_runtime_error(const std::string& error) {
  if (error.contains("not found") || error.contains("no such file")) return 127;
  return error.contains("ermission denied") || error.contains("is a directory") ? 126 : kStartFailed;
}

// Creates the init process, which waits for the start, and records it in the draft `c`.
static Task<Result<>> create_process(Runtime& runtime, std::unique_ptr<Conmon> conmon,
                                     RuntimeCreateOptions spec, Container& c) {
  auto pid = co_await runtime.create(std::move(conmon), std::move(spec));
  if (!pid) c.state.exit_code = exit_code_of_runtime_error(pid.error().message);
  CO_TRY(c.state.pid, std::move(pid));
  c.state.pid_start = runtime.process_start_time(c.state.pid);
  // the runtime cannot lower it in a user namespace
  if (c.state.root_uid != 0 && c.host.oom_score_adj < 0)
    CO_TRYV(write_file("/proc/" + std::to_string(c.state.pid) + "/oom_score_adj",
                       std::to_string(c.host.oom_score_adj)));
  co_return Result<>{};
}

// Changes the draft's HostConfig, which is not stored. The daemon's defaults and the host's cgroup
// controllers may have changed since the container was created.
static void adapt_to_host(Container& c, const ContainerSettings& settings) {
  c.host.init = c.host.init.value_or(settings.defaults.init);
  for (const auto& warning : discard_unsupported_limits(c.host, settings.machine, settings.cgroup_v2))
    log::warn("msg=\"{}\" container={}", warning, c.id);
}

Task<Result<>> Containers::start_steps(LivePtr live, Container& c) {
  const bool mapped = uses_user_namespace(c);
  if (mapped) CO_TRYV(check_user_namespace_options(c.host, settings_.ids));
  if (c.state.root_uid && !mapped) remove_etc_files(dir(c));  // they belong to the previous mapped root
  assign_host_identity(c, mapped ? settings_.ids : IdMap{});
  adapt_to_host(c, settings_);
  CO_TRYV(check_links(c));
  CO_TRYV(co_await logs_.check_driver(c));
  co_await logs_.rename_legacy_files(live);
  CO_TRY(const ConmonKind kind, conmon_kind(c, mapped, *settings_.runtimes));
  CO_TRY(auto conmon, conmon_pool_.acquire(c.id, kind));
  CO_TRYV(co_await mount_rootfs(
      live, c.host.auto_remove ? LayerStore::Durability::kVolatile : LayerStore::Durability::kDurable));
  CO_TRYV(co_await set_up_network(live, c));
  CO_TRYV(write_etc_files(c));
  const std::string root = rootfs(c) + "/merged";
  OciInputs inputs;
  auto passwd = layers_.read_in_root(root, "/etc/passwd"), group = layers_.read_in_root(root, "/etc/group");
  CO_TRY(inputs.user, resolve_user(c.config.user, c.host.group_add, passwd.value_or(""), group.value_or("")));
  CO_TRYV(co_await set_up_mounts(c));
  CO_TRYV(co_await populate_volumes(live));
  if (!c.config.working_dir.empty())
    CO_TRYV(layers_.make_dir_in_root(root, c.config.working_dir, id_mapping(c)));
  inputs.rootfs = root;
  if (joins_network(c)) {
    CO_TRY(inputs.network_ns, namespace_for(c, c.host.network_mode, "net"));
    c.hostname = network_owner(*this, c).hostname;
  } else {
    inputs.network_ns = network_namespace(c);
  }
  if (!c.config.network_disabled) set_etc_files(dir(network_owner(*this, c)), inputs);
  inputs.daemon_capabilities = runtime_.capabilities();
  inputs.cgroup_v2 = settings_.cgroup_v2;
  inputs.init_path = settings_.init_path;
  inputs.cgroup = cgroup(c);
  CO_TRY(inputs.devices, gather_devices(c.host));
  CO_TRYV(co_await add_requested_devices(c, inputs));
  CO_TRY(inputs.block_devices, block_device_numbers(c.host.blkio));
  inputs.link_env = link_env(c);
  for (const auto& m : c.mounts)
    if (!m.subpath.empty()) inputs.source_overrides[m.destination] = subpath_mount(c, m);
  CO_TRYV(co_await prepare_mount_points(c, inputs));
  CO_TRY(const SecurityOptions security, parse_security_options(c.host.security_opt));
  CO_TRY(inputs.apparmor, co_await load_apparmor_profile(c));
  CO_TRY(inputs.seccomp, settings_.seccomp.config(security, c.host.privileged,
                                                  capability_set(c.host, inputs.daemon_capabilities)));
  CO_TRY(inputs.pid_ns, namespace_for(c, c.host.pid_mode, "pid"));
  CO_TRYV(set_up_ipc(c, inputs));
  CO_TRY(inputs.uts_ns, namespace_for(c, c.host.uts_mode, "uts"));
  if (network_mode(c) == "host" && c.host.uts_mode.empty() && c.hostname.empty()) inputs.uts_ns = "host";
  if (mapped) CO_TRYV(set_up_user_namespace(c, inputs));

  CO_TRYV(co_await create_process(runtime_, std::move(conmon), make_create_options(*live, c, inputs), c));
  CO_TRYV(co_await networks_.wait_for_swarm_connectivity(c));
  co_await connect_pending_attaches(runtime_, live, dir(c));
  // From here on the container counts as running, so the next daemon adopts it if this one dies before the
  // process starts.
  const WallTime now = loop_.wall_now();
  CO_TRYV(records_.update(live, [&](Container& record) {
    copy_network_state(record, c);
    record.state = c.state;
    record.hostname = c.hostname;
    begin_run(record, now, settings_.boot_id);
  }));
  co_return co_await runtime_.start(c.id);
}

// Runs at daemon startup, so that the first container need not wait. After a failure, each start reports the
// error again.
Task<void> Containers::load_default_apparmor_profile() {
  if (!settings_.machine.apparmor_default) co_return;
  if (auto ready = co_await settings_.load_apparmor_profile(kDefaultAppArmorProfile); !ready)
    log::error("msg=\"{}\"", ready.error().message);
}

Task<Result<std::string>> Containers::load_apparmor_profile(const Container& c) {
  const std::string profile = apparmor_profile_name(c);
  if (!profile.empty()) CO_TRYV(co_await settings_.load_apparmor_profile(profile));
  co_return profile;
}

Task<Result<>> Containers::start_locked(LivePtr live) {
  const Container& c = live->record;
  if (live->removed) co_return fail(Code::kNotFound, "No such container: " + c.id);
  if (c.state.phase == Phase::kPaused)
    co_return fail(Code::kConflict, "cannot start a paused container, try unpause instead");
  if (c.state.phase == Phase::kRunning) co_return fail(Code::kNotModified, "container already started");
  if (c.state.phase == Phase::kRemoving || c.state.phase == Phase::kDead)
    co_return fail(Code::kConflict, "container is marked for removal and cannot be started");
  if (live->restart_timer) loop_.cancel(*std::exchange(live->restart_timer, std::nullopt));
  Container draft = c;
  draft.state.exit_code = kStartFailed;  // until the run begins
  auto result = co_await start_steps(live, draft);
  if (!result) {
    co_await handle_start_failure(live, std::move(draft), result.error());
    co_return result;
  }
  emit_event(c, "start");
  notify_changed(live);
  if (const auto kind = conmon_kind(c, uses_user_namespace(c), *settings_.runtimes))
    conmon_pool_.on_container_started(*kind);
  update_linking_containers(c);
  logs_.start(live);
  if (has_health_check(c)) scope_.spawn(health_loop(live, live->exit_count));
  notify_dependents(c);
  co_return result;
}

// A failed automatic restart is retried according to the policy, and so is a failed `docker restart` of a
// running container.
Task<void> Containers::handle_start_failure(LivePtr live, Container draft, Error reason) {
  const Container& c = live->record;
  for (auto& pending : std::exchange(live->pending_attaches, {})) pending->ready = true;
  const Leftovers leftovers = co_await tear_down(live, draft);
  const bool should_retry =
      draft.state.phase == Phase::kRestarting || draft.desired_state == DesiredState::kRestart;
  records_.update_best_effort(live, [&](Container& record) {
    copy_network_state(record, draft);
    record.state = draft.state;  // with the phase from before the start
    record.state.pid = 0;
    record.state.pid_start = 0;
    record.state.error = reason.message;
    record.desired_state = should_retry ? DesiredState::kRunning : draft.desired_state;
    if (should_retry) apply_restart_policy(record, Trigger::kExit);
  });
  notify_changed(live);
  if (c.state.phase == Phase::kRestarting) schedule_restart(live);
  if (!c.host.auto_remove) co_return;
  ++live->exit_count;
  (void)co_await remove_locked(live, true, leftovers);
}

Task<Result<>> Containers::start(LivePtr live) {
  auto lock = co_await live->mutex.lock(loop_);
  if (is_finished_task(live->record)) co_return std::unexpected(finished_task_error(live->record));
  co_return co_await start_by_request(live);
}

// A manual start resets the restart count and the backoff.
Task<Result<>> Containers::start_by_request(LivePtr live) {
  live->restart_delay = Duration{0};
  if (live->record.restart_count != 0)
    records_.update_best_effort(
        live, [](Container& record) { record.restart_count = 0; }, Records::Write::kDelayed);
  // The restart policy applies from now on. The desired state is synced in parallel with the start.
  const DesiredState before = live->record.desired_state;
  const bool changes_desired_state = !live->removed && restarts_after_reboot(live->record) &&
                                     (before == DesiredState::kNone || before == DesiredState::kStopped);
  const Database::WriteSequence pending_sync =
      changes_desired_state ? records_.set_desired_state(live, DesiredState::kRunning) : 0;
  auto started = co_await start_locked(live);
  if (!started && changes_desired_state)
    records_.update_best_effort(live, [before](Container& record) { record.desired_state = before; });
  if (!started) co_return started;
  CO_TRYV(co_await records_.wait_for_sync(pending_sync));
  // This policy depends on how a run has ended, so the start of the run must be on disk.
  if (live->record.host.restart_policy.name == "on-failure") CO_TRYV(co_await records_.sync(live));
  co_return started;
}

Task<void> Containers::on_process_exit(std::string id, int exit_code) {
  auto it = containers_.find(id);
  if (it == containers_.end()) co_return;
  const LivePtr live = it->second;
  auto lock = co_await live->mutex.lock(loop_);
  if (!is_up(live->record.state.phase)) co_return;
  co_await handle_exit(live, exit_code, Trigger::kExit);
}

// The kernel has killed a process of the container for lack of memory. The container may keep running.
Task<void> Containers::on_oom_kill(std::string id) {
  const auto it = containers_.find(id);
  if (it == containers_.end() || it->second->record.state.phase != Phase::kRunning ||
      it->second->record.state.oom_killed)
    co_return;
  const LivePtr live = it->second;
  records_.update_best_effort(live, [](Container& record) { record.state.oom_killed = true; });
  emit_event(live->record, "oom");
}

// Handles the exit of the container's process. Requires the mutex.
Task<void> Containers::handle_exit(LivePtr live, int exit_code, Trigger trigger) {
  const Container& c = live->record;
  // The record of an --rm container is about to be deleted, so the write is delayed.
  const auto write = c.host.auto_remove ? Records::Write::kDelayed : Records::Write::kImmediate;
  const bool oom_reported = c.state.oom_killed, oom = oom_reported || runtime_.was_oom_killed(dir(c));
  const bool interrupted = std::exchange(live->interrupted, false) || stopping_with_daemon_;
  const WallTime now = loop_.wall_now();
  records_.update_best_effort(
      live,
      [&](Container& record) {
        record.state.exit_code = exit_code;
        record.state.finished_at = now;
        record.state.interrupted = interrupted;
        record.state.oom_killed = oom;
        record.state.pid = 0;
        record.state.pid_start = 0;
        if (!record.state.health.empty()) record.state.health = "unhealthy";
        if (stopping_with_daemon_)
          record.state.phase = Phase::kExited;  // the next daemon applies the policy
        else
          apply_restart_policy(record, trigger);
      },
      write);
  if (oom && !oom_reported) emit_event(c, "oom");
  emit_event(c, "die",
             {{"exitCode", std::to_string(exit_code)},
              {"execDuration", std::to_string((now - c.state.started_at) / 1s)}});
  // Ports, addresses and mounts are released before waiters are woken.
  const Leftovers leftovers = co_await tear_down(live, write);
  ++live->exit_count;
  notify_changed(live);
  if (stopping_) co_return;
  if (now - c.state.started_at > 10s) live->restart_delay = Duration{0};
  if (c.state.phase == Phase::kRestarting)
    schedule_restart(live);
  else if (c.host.auto_remove && c.desired_state != DesiredState::kRestart)
    (void)co_await remove_locked(live, true, leftovers);
  notify_changed(live);
}

}  // namespace panal
