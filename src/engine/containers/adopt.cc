// Reconciles the records with the kernel when the daemon starts: reattaches to running containers, records
// the exits that happened in the meantime, and applies restart policies.
#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "engine/containers/containers.h"

namespace panal {

Task<void> Containers::adopt(std::optional<int> stop_within_seconds) {
  const auto lock = co_await adoption_.lock(loop_);
  co_await runtime_.wait_for_orphaned_creates();
  co_await load_default_apparmor_profile();
  // The addresses and ports of running containers are reserved first, so that no starting container can get
  // them.
  for (const auto& [id, live] : containers_) {
    const Container& c = live->record;
    if (!is_up(c.state.phase)) continue;
    for (const auto& [name, e] : c.networks) networks_.endpoints().adopt(c, name, e);
    networks_.ports().adopt(c.ports);
    networks_.endpoints().adopt_builtin(c);
  }
  co_await remove_unrecorded_interfaces();
  std::vector<LivePtr> all;
  for (const auto& [id, live] : containers_) all.push_back(live);
  for (const auto& live : all) {
    auto lock = co_await live->mutex.lock(loop_);
    if (live->removed) continue;  // its exit was handled in the meantime
    co_await logs_.rename_legacy_files(live);
    const Phase phase = live->record.state.phase;
    if (is_up(phase))
      co_await adopt_active(live);
    else if (phase == Phase::kRemoving)
      (void)co_await remove_locked(live, live->record.remove_volumes);
    else if (phase != Phase::kDead)
      co_await adopt_stopped(live);
  }
  for (const auto& live : all)
    if (live->record.is_build_step && !live->removed)
      if (auto removed = co_await remove(live, true, true); !removed)
        log::warn("msg=\"failed to remove a leftover build container\" container={} error=\"{}\"",
                  live->record.id, removed.error().message);
  if (stop_within_seconds) co_await stop_adopted(*stop_within_seconds);
  if (!has_unreadable_records_) scope_.spawn(remove_orphans());
}

Task<void> Containers::adopt_active(LivePtr live) {
  const Container& c = live->record;
  const bool rebooted = !c.state.boot_id.empty() && c.state.boot_id != settings_.boot_id;
  const auto code = runtime_.recorded_exit(c.id);
  const bool alive = !code && !rebooted && c.state.pid > 0 && c.state.pid_start != 0 &&
                     runtime_.process_start_time(c.state.pid) == c.state.pid_start;
  if (alive) co_return co_await adopt_running(live);
  live->interrupted = rebooted && !code;
  logs_.start(live);  // processes the output since the last daemon
  co_await handle_exit(live, co_await runtime_.wait_for_exit_code(c.id, dir(c)), Trigger::kDaemonStart);
}

Task<void> Containers::adopt_stopped(LivePtr live) {
  const Container& c = live->record;
  logs_.finish(live);
  // The previous daemon may have died during a start, whose conmon may be about to record the exit.
  (void)co_await tear_down(live, Records::Write::kImmediate);
  (void)co_await runtime_.wait_for_exit_code(c.id, dir(c));
  runtime_.clear_exit(c.id);
  if (c.state.phase != Phase::kRestarting && should_restart(c, Trigger::kDaemonStart))
    records_.update_best_effort(
        live, [](Container& record) { apply_restart_policy(record, Trigger::kDaemonStart); });
  if (c.state.phase == Phase::kRestarting)
    schedule_restart(live);
  else if (c.host.auto_remove && c.state.phase == Phase::kExited)
    (void)co_await remove_locked(live, true);
}

// A connect that the previous daemon did not record is undone here. A disconnect that it did not record is
// undone by adopt_running().
Task<void> Containers::remove_unrecorded_interfaces() {
  std::set<std::string> ids, host_interfaces;
  for (const auto& [id, live] : containers_) {
    ids.insert(id);
    if (is_up(live->record.state.phase))
      for (const auto& [name, e] : live->record.networks)
        if (e.index >= 0) host_interfaces.insert(host_interface_name(live->record, e.index));
  }
  co_await networks_.endpoints().remove_stale_veths(ids, host_interfaces);
}

Task<void> Containers::adopt_running(LivePtr live) {
  const Container& c = live->record;
  Container draft = c;
  bool reconnected = false;
  co_await networks_.endpoints().remove_stale_subinterfaces(c);
  for (auto& [name, e] : draft.networks) {
    const auto restored = co_await networks_.endpoints().restore(draft, name, e);
    if (!restored)
      log::warn(
          "msg=\"failed to reconnect the container to its network\" container={} network={} error=\"{}\"",
          c.id, name, restored.error().message);
    reconnected |= restored && *restored;
  }
  if (reconnected) {
    (void)co_await reconcile_network(live, draft);
    records_.update_best_effort(live, [&](Container& record) { copy_network_state(record, draft); });
  }
  if (c.desired_state ==
      DesiredState::kRestart)  // the daemon died before the restart had stopped the container
    records_.update_best_effort(live,
                                [](Container& record) { record.desired_state = DesiredState::kRunning; });
  // A known status stays, unlike in Docker: proxies would drop a container that is "starting" again.
  if (has_health_check(c) && c.state.health.empty())  // started by an older release
    records_.update_best_effort(live, [](Container& record) { record.state.health = "starting"; });
  if (!c.ports.empty())  // the rules may have been flushed
    if (auto restored = co_await networks_.kernel().publish(c.ports); !restored)
      log::warn("msg=\"failed to restore the container's published ports\" container={} error=\"{}\"", c.id,
                restored.error().message);
  // The previous daemon may have died after it recorded the run and before it started the process.
  if (c.state.phase == Phase::kRunning) (void)co_await runtime_.start(c.id);
  runtime_.watch_orphan(c.id, dir(c), c.state.pid);
  for (const auto& m : c.mounts)
    if (m.type == "volume") volumes_.adopt_mount(m.name);
  logs_.adopt(live);
  // The container keeps using the name server in its resolv.conf, even if the host's resolver has changed.
  if (uses_embedded_resolver(resolver_of(c, networks_)) ||
      read_file(dir(c) + "/resolv.conf").value_or("").contains("nameserver 127.0.0.11"))
    (void)co_await networks_.resolver().start(c);
  if (has_health_check(c)) scope_.spawn(health_loop(live, live->exit_count));
  adopt_pause(live);
  log::info("msg=\"reattached to a running container\" container={} pid={}", c.id, c.state.pid);
}

// Removes what a crash left behind: the directories and volumes of incomplete creations and removals, the
// directories of old execs, and unused image data.
Task<void> Containers::remove_orphans() {
  // Listed before the first suspension, after which new containers can be created.
  std::vector<std::string> orphans;
  for (const auto& [name, v] : volumes_.all())
    if (!v.owner_container.empty() && !containers_.contains(v.owner_container) &&
        containers_using_volume(name).empty())
      orphans.push_back(name);
  co_await volumes_.remove_orphans();
  for (const auto& name : orphans) (void)co_await volumes_.remove(name, true);
  for (const auto& id : list_dir(settings_.execs_dir))
    if (!conmon_pool_.has_spare_exec(id) &&
        std::ranges::none_of(execs_, [&](const auto& e) { return e.first.starts_with(id); }))
      (void)remove_tree(settings_.execs_dir + "/" + id);
  for (const auto& id : list_dir(settings_.mapped_roots_dir)) {
    const auto it = containers_.find(id);
    Container orphan;
    orphan.id = id;
    if (it == containers_.end() || (!is_up(it->second->record.state.phase) && !it->second->mutex.locked()))
      tear_down_user_namespace(orphan);
  }
  for (const auto& id : list_dir(settings_.containers_dir)) {
    const std::string dir = settings_.containers_dir + "/" + id;
    if (id.size() != 64 || containers_.contains(id) || deleting_.contains(id) ||
        conmon_pool_.has_idle_conmon(id))
      continue;
    (void)co_await remove_files(dir);
  }
  co_await images_.collect_garbage();
}

}  // namespace panal
