// Starting and ending: root file system, network, runtime; and the way back.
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
  if (other->c.id == c.id)
    return fail(Code::kInvalid, std::string("cannot join own ") +
                                    (kind == std::string_view("net") ? "network" : kind) + " namespace");
  if (!is_up(other->c.state.phase) && kind == std::string_view("pid"))
    return fail(Code::kInternal,
                "failed to join PID namespace: container " + other->c.id + " is not running");
  if (!is_up(other->c.state.phase))
    return fail(Code::kConflict, "cannot join namespace of a non running container: container " +
                                     other->c.name + " is " + std::string(name_of(other->c.state.phase)));
  return "/proc/" + std::to_string(other->c.state.pid) + "/ns/" + kind;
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
Result<std::string> Containers::shm_of(const Container& c) const {
  const Container* owner = &c;
  for (std::set<std::string> seen; owner->host.ipc_mode.starts_with("container:");) {
    if (!seen.insert(owner->id).second)
      return fail(Code::kConflict, "failed to join IPC namespace: container " + owner->name +
                                       " refers back to itself through other containers");
    const auto next = find(owner->host.ipc_mode.substr(10));
    if (!next)
      return fail(Code::kConflict, "failed to join IPC namespace: container " + owner->name +
                                       " shares the namespace of a container that has been removed");
    owner = &(*next)->c;
  }
  if (owner->host.ipc_mode == "host") return std::string("/dev/shm");
  if (owner->host.ipc_mode == "shareable") return shm(*owner);
  return fail(
      Code::kInvalid,
      "container " + owner->id + ": non-shareable IPC (hint: use IpcMode:shareable for the donor container)");
}

// Whoever shares the namespace shares /dev/shm, too.
Result<> Containers::set_up_ipc(const Container& c, OciInputs& in) {
  TRY(in.ipc_ns, namespace_for(c, c.host.ipc_mode, "ipc"));
  if (c.host.ipc_mode == "shareable") TRYV(layers_.mount_shm(shm(c), c.host.shm_size, ids_of(c)));
  if (c.host.ipc_mode == "shareable" || !in.ipc_ns.empty()) {
    TRY(in.shm_source, shm_of(c));
  }
  return {};
}

static bool is_plugged_in(const Container& c) {
  const auto has_interface = [](const auto& network) { return network.second.index >= 0; };
  return !c.ports.empty() || std::ranges::any_of(c.networks, has_interface);
}

Task<Remains> Containers::tear_down(LivePtr live, Records::Row row) {
  Container last = live->c;
  const Remains remains = co_await tear_down(live, last);
  if (is_plugged_in(live->c)) records_.note(live, [&last](Container& r) { take_network(r, last); }, row);
  co_return remains;
}

Task<Remains> Containers::tear_down(LivePtr live, Container& c) {
  (void)early_.give_up(c.id);
  early_.container_ended(c.id);
  const auto runtime_gone = co_await runtime_.remove(c.id, cgroup(c));
  if (!runtime_gone)
    log::warn("msg=\"failed to delete the container from the runtime\" container={} error=\"{}\"", c.id,
              runtime_gone.error().message);
  co_await tear_down_network(c);
  if (c.host.ipc_mode == "shareable") layers_.unmount_shm(shm(c));
  if (!live->tree_uses.empty()) co_return Remains::kAll;  // the last of them unmounts
  co_await take_down_mounts(c);
  const auto unmounted = co_await layers_.unmount_rootfs(rootfs(c));
  if (!unmounted)
    log::warn("msg=\"failed to unmount the root file system\" container={} error=\"{}\"", c.id,
              unmounted.error().message);
  const bool clean = runtime_gone && unmounted;
  co_return clean ? Remains::kFiles : Remains::kAll;
}

static Task<void> attach_waiting(Runtime& runtime, LivePtr live, std::string bundle) {
  for (auto& w : std::exchange(live->waiting, {})) {
    if (auto a = co_await runtime.attach(bundle, w->want_stdin)) w->attachment = std::move(*a);
    w->ready = true;
  }
}

static void forget_name_files(const std::string& dir) {
  for (const char* file : {"/hosts", "/hostname", "/resolv.conf"}) ::unlink((dir + file).c_str());
}

static void give_name_files(const std::string& dir, OciInputs& in) {
  in.hosts_file = dir + "/hosts", in.hostname_file = dir + "/hostname", in.resolv_file = dir + "/resolv.conf";
}

// Where its next life is known by on the host.
static void place(Container& c, const IdMap& ids) {
  c.state.cgroup = group_of(c.host.cgroup_parent, c.id);
  c.state.root_uid = ids.root_uid();
  c.state.root_gid = ids.root_gid();
}

static RuntimeCreate as_runtime_wants(const LiveContainer& live, const Container& c, OciInputs& in) {
  RuntimeCreate out;
  out.config_json = oci_config(c, in);
  if (!live.secret_env.empty()) {
    in.link_env.insert(in.link_env.end(), live.secret_env.begin(), live.secret_env.end());
    out.secret_json = oci_config(c, in);
  }
  out.program = c.path;
  out.seccomp = std::move(in.seccomp);
  out.annotations = c.host.annotations;
  return out;
}

static constexpr int kStartFailed = 128;

// A shell's exit codes for a command that cannot run. The runtime reports the cause only as text.
static int exit_code_of_runtime_error(const std::string& error) {
  if (error.contains("not found") || error.contains("no such file")) return 127;
  return error.contains("ermission denied") || error.contains("is a directory") ? 126 : kStartFailed;
}

// Creates the container's first process, which waits for the start, and enters it in the draft `c`.
static Task<Result<>> create_process(Runtime& runtime, std::unique_ptr<Monitor> monitor, RuntimeCreate spec,
                                     Container& c) {
  auto pid = co_await runtime.create(std::move(monitor), std::move(spec));
  if (!pid) c.state.exit_code = exit_code_of_runtime_error(pid.error().message);
  CO_TRY(c.state.pid, std::move(pid));
  c.state.pid_start = runtime.process_start(c.state.pid);
  if (c.state.root_uid != 0 && c.host.oom_score_adj < 0)  // nothing that a user namespace lets the runtime do
    CO_TRYV(write_file("/proc/" + std::to_string(c.state.pid) + "/oom_score_adj",
                       std::to_string(c.host.oom_score_adj)));
  co_return Result<>{};
}

// Changes the draft's HostConfig, which is not stored. The daemon's defaults and the host's cgroup
// controllers may have changed since the container was created.
static void adapt_to_host(Container& c, const ContainerPaths& paths) {
  c.host.init = c.host.init.value_or(paths.defaults.init);
  for (const auto& warning : fit_resources(c.host, paths.machine, paths.cgroup_v2))
    log::warn("msg=\"{}\" container={}", warning, c.id);
}

Task<Result<>> Containers::start_steps(LivePtr live, Container& c) {
  const bool mapped = has_mapped_users(c);
  if (mapped) CO_TRYV(check_mapped_users(c.host, paths_.ids));
  if (c.state.root_uid && !mapped) forget_name_files(dir(c));  // they belong to a root that is no more
  place(c, mapped ? paths_.ids : IdMap{});
  adapt_to_host(c, paths_);
  CO_TRYV(check_links(c));
  CO_TRYV(co_await logs_.check(c));
  co_await logs_.rename_legacy_files(live);
  CO_TRY(const MonitorKind kind, kind_of(c, mapped, *paths_.runtimes));
  CO_TRY(auto monitor, early_.take(c.id, kind));
  CO_TRYV(co_await mount_root(live,
                              c.host.auto_remove ? Layers::Lasts::kUntilCrash : Layers::Lasts::kBeyondCrash));
  CO_TRYV(co_await set_up_network(live, c));
  CO_TRYV(write_files(c));
  const std::string root = rootfs(c) + "/merged";
  OciInputs in;
  auto passwd = layers_.read_in_root(root, "/etc/passwd"), group = layers_.read_in_root(root, "/etc/group");
  CO_TRY(in.user, resolve_user(c.config.user, c.host.group_add, passwd.value_or(""), group.value_or("")));
  CO_TRYV(co_await set_up_mounts(c));
  CO_TRYV(co_await fill_volumes(live));
  if (!c.config.working_dir.empty()) CO_TRYV(layers_.make_dir_in_root(root, c.config.working_dir, ids_of(c)));
  in.rootfs = root;
  if (joins_network(c)) {
    CO_TRY(in.ns_path, namespace_for(c, c.host.network_mode, "net"));
    c.hostname = network_owner(*this, c).hostname;
  } else {
    in.ns_path = network_namespace(c);
  }
  if (!c.config.network_disabled) give_name_files(dir(network_owner(*this, c)), in);
  in.held_capabilities = runtime_.capabilities();
  in.cgroup_v2 = paths_.cgroup_v2;
  in.init_path = paths_.init_path;
  in.cgroup = cgroup(c);
  CO_TRY(in.devices, gather_devices(c.host));
  CO_TRYV(co_await add_requested_devices(c, in));
  CO_TRY(in.block_devices, numbers_of(c.host.blkio));
  in.link_env = link_env(c);
  for (const auto& m : c.mounts)
    if (!m.subpath.empty()) in.sources[m.destination] = subpath_mount(c, m);
  CO_TRYV(co_await prepare_mount_points(c, in));
  CO_TRY(const SecurityOptions security, parse_security_options(c.host.security_opt));
  CO_TRY(in.apparmor, co_await apparmor_profile(c));
  CO_TRY(in.seccomp,
         paths_.seccomp.config(security, c.host.privileged, capability_set(c.host, in.held_capabilities)));
  CO_TRY(in.pid_ns, namespace_for(c, c.host.pid_mode, "pid"));
  CO_TRYV(set_up_ipc(c, in));
  CO_TRY(in.uts_ns, namespace_for(c, c.host.uts_mode, "uts"));
  if (network_mode(c) == "host" && c.host.uts_mode.empty() && c.hostname.empty()) in.uts_ns = "host";
  if (mapped) CO_TRYV(set_up_users(c, in));

  CO_TRYV(co_await create_process(runtime_, std::move(monitor), as_runtime_wants(*live, c, in), c));
  CO_TRYV(co_await networks_.reach_cluster(c));
  co_await attach_waiting(runtime_, live, dir(c));
  // From here on the container counts as running: a daemon that dies between these lines finds it and adopts
  // it.
  const WallTime now = loop_.wall_now();
  CO_TRYV(records_.change(live, [&](Container& r) {
    take_network(r, c);
    r.state = c.state;
    r.hostname = c.hostname;
    begin_life(r, now, paths_.boot);
  }));
  co_return co_await runtime_.start(c.id);
}

// At the daemon's start, so that the first container does not wait for it. What is wrong now is told by each.
Task<void> Containers::bring_apparmor_profile() {
  if (!paths_.machine.apparmor_default) co_return;
  if (auto ready = co_await paths_.ready_apparmor(kDefaultAppArmorProfile); !ready)
    log::error("msg=\"{}\"", ready.error().message);
}

Task<Result<std::string>> Containers::apparmor_profile(const Container& c) {
  const std::string profile = apparmor_of(c);
  if (!profile.empty()) CO_TRYV(co_await paths_.ready_apparmor(profile));
  co_return profile;
}

Task<Result<>> Containers::start_locked(LivePtr live) {
  const Container& c = live->c;
  if (live->removed) co_return fail(Code::kNotFound, "No such container: " + c.id);
  if (c.state.phase == Phase::kPaused)
    co_return fail(Code::kConflict, "cannot start a paused container, try unpause instead");
  if (c.state.phase == Phase::kRunning) co_return fail(Code::kNotModified, "container already started");
  if (c.state.phase == Phase::kRemoving || c.state.phase == Phase::kDead)
    co_return fail(Code::kConflict, "container is marked for removal and cannot be started");
  if (live->restart_timer) loop_.cancel(*std::exchange(live->restart_timer, std::nullopt));
  Container draft = c;
  draft.state.exit_code = kStartFailed;  // until the run begins
  auto done = co_await start_steps(live, draft);
  if (!done) {
    co_await not_started(live, std::move(draft), done.error());
    co_return done;
  }
  event(c, "start");
  changed(live);
  if (const auto kind = kind_of(c, has_mapped_users(c), *paths_.runtimes)) early_.started(*kind);
  refresh_linking(c);
  logs_.begin(live);
  if (has_health_check(c)) scope_.spawn(health_loop(live, live->exits));
  follow_start(c);
  co_return done;
}

// A repair that has failed is tried again; so is a restart, whose container was up.
Task<void> Containers::not_started(LivePtr live, Container draft, Error why) {
  const Container& c = live->c;
  for (auto& w : std::exchange(live->waiting, {})) w->ready = true;
  const Remains remains = co_await tear_down(live, draft);
  const bool again = draft.state.phase == Phase::kRestarting || draft.wish == Wish::kAgain;
  records_.note(live, [&](Container& r) {
    take_network(r, draft);
    r.state = draft.state;  // its phase is that of before
    r.state.pid = 0;
    r.state.pid_start = 0;
    r.state.error = why.message;
    r.wish = again ? Wish::kUp : draft.wish;
    if (again) come_to_rest(r, Moment::kEnd);
  });
  changed(live);
  if (c.state.phase == Phase::kRestarting) schedule_restart(live);
  if (!c.host.auto_remove) co_return;
  ++live->exits;
  (void)co_await remove_locked(live, true, remains);
}

Task<Result<>> Containers::start(LivePtr live) {
  auto held = co_await live->mutex.lock(loop_);
  if (is_over(live->c)) co_return std::unexpected(task_is_over(live->c));
  co_return co_await start_anew(live);
}

// Because somebody wants it: its restart policy begins from the beginning, too.
Task<Result<>> Containers::start_anew(LivePtr live) {
  live->restart_delay = Duration{0};
  if (live->c.restart_count != 0)
    records_.note(live, [](Container& r) { r.restart_count = 0; }, Records::Row::kSoon);
  // Its policy holds from now on, which reaches the disk while it is started.
  const Wish before = live->c.wish;
  const bool is_new =
      !live->removed && comes_back(live->c) && (before == Wish::kNone || before == Wish::kDown);
  const Database::Written asked = is_new ? records_.ask(live, Wish::kUp) : 0;
  auto started = co_await start_locked(live);
  if (!started && is_new) records_.note(live, [before](Container& r) { r.wish = before; });
  if (!started) co_return started;
  CO_TRYV(co_await records_.synced(asked));
  // This policy depends on how a run has ended, so the start of the run must be on disk.
  if (live->c.host.restart_policy.name == "on-failure") CO_TRYV(co_await records_.settle(live));
  co_return started;
}

Task<void> Containers::ended(std::string id, int exit_code) {
  auto it = containers_.find(id);
  if (it == containers_.end()) co_return;
  const LivePtr live = it->second;
  auto held = co_await live->mutex.lock(loop_);
  if (!is_up(live->c.state.phase)) co_return;
  co_await handle_end(live, exit_code, Moment::kEnd);
}

// A process of the container was killed for want of memory; the container may live on.
Task<void> Containers::out_of_memory(std::string id) {
  const auto it = containers_.find(id);
  if (it == containers_.end() || it->second->c.state.phase != Phase::kRunning ||
      it->second->c.state.oom_killed)
    co_return;
  const LivePtr live = it->second;
  records_.note(live, [](Container& r) { r.state.oom_killed = true; });
  event(live->c, "oom");
}

// With the mutex held: the container's program has ended.
Task<void> Containers::handle_end(LivePtr live, int exit_code, Moment moment) {
  const Container& c = live->c;
  // Who removes itself leaves no row to read, unless the daemon dies right now.
  const auto row = c.host.auto_remove ? Records::Row::kSoon : Records::Row::kNow;
  const bool oom_told = c.state.oom_killed, oom = oom_told || runtime_.oom_seen(dir(c));
  const bool cut_short = std::exchange(live->cut_short, false) || ends_with_daemon_;
  const WallTime now = loop_.wall_now();
  records_.note(
      live,
      [&](Container& r) {
        r.state.exit_code = exit_code;
        r.state.finished_at = now;
        r.state.cut_short = cut_short;
        r.state.oom_killed = oom;
        r.state.pid = 0;
        r.state.pid_start = 0;
        if (!r.state.health.empty()) r.state.health = "unhealthy";
        if (ends_with_daemon_)
          r.state.phase = Phase::kExited;  // what follows is the next daemon's
        else
          come_to_rest(r, moment);
      },
      row);
  if (oom && !oom_told) event(c, "oom");
  event(c, "die",
        {{"exitCode", std::to_string(exit_code)},
         {"execDuration", std::to_string((now - c.state.started_at) / 1s)}});
  // Ports, addresses and mounts are free before anybody hears of the end.
  const Remains remains = co_await tear_down(live, row);
  ++live->exits;
  changed(live);
  if (stopping_) co_return;
  if (now - c.state.started_at > 10s) live->restart_delay = Duration{0};
  if (c.state.phase == Phase::kRestarting)
    schedule_restart(live);
  else if (c.host.auto_remove && c.wish != Wish::kAgain)
    (void)co_await remove_locked(live, true, remains);
  changed(live);
}

}  // namespace panal
