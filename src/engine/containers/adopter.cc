#include "engine/containers/adopter.h"

#include "base/log.h"

namespace panal {

Task<Result<>> ContainerAdopter::run(std::optional<int> stop_within_seconds) {
  const auto no_restarts = co_await deps_.driver.suspend_restarts();
  const std::vector<LivePtr> containers = deps_.records.snapshot();
  // The volumes and, further down, the addresses and ports of running containers are reserved before any
  // container is adopted.
  for (const auto& live : containers)
    if (is_up(live->record.state.phase)) deps_.mounts.reserve_volumes(live->record);
  // An exit that is handled any earlier could unmount a volume that another container uses, and a restart
  // could take that container's address.
  CO_TRYV(deps_.runtime.watch_exits());
  co_await deps_.runtime.wait_for_orphaned_creates();
  co_await load_default_apparmor_profile();
  co_await deps_.networking.reserve_recorded();
  for (const auto& live : containers) co_await adopt(live);

  // The container of a build step never outlives the daemon that ran the build.
  for (const auto& live : containers) {
    if (!live->record.is_build_step || live->removed) continue;
    if (auto removed = co_await deps_.lifecycle.remove(live, /*force=*/true, /*volumes=*/true); !removed)
      log::warn("failed to remove a leftover build container",
                {{"container", live->record.id}, {"error", removed.error().message}});
  }
  if (stop_within_seconds) co_await deps_.lifecycle.interrupt_all(*stop_within_seconds);
  // Files without a record are removed only if all records could be read, because they may otherwise belong
  // to an unreadable one.
  if (!deps_.records.has_unreadable_rows()) deps_.remover.start_removing_orphans();
  co_return Result<>{};
}

// Loads the profile in advance, so that the first start does not wait for it. A failure is only logged here,
// because each start reports it again.
Task<void> ContainerAdopter::load_default_apparmor_profile() {
  if (!deps_.settings.machine.apparmor_default) co_return;
  if (auto loaded = co_await deps_.settings.load_apparmor_profile(kDefaultAppArmorProfile); !loaded)
    log::error(loaded.error().message, {});
}

// Determines what became of one container while no daemon ran, and passes that to the state machine.
Task<void> ContainerAdopter::adopt(LivePtr live) {
  auto lock = co_await live->mutex.lock(deps_.loop);
  const Container& c = live->record;
  if (live->removed) co_return;  // its exit was handled in the meantime
  co_await deps_.logs.rename_legacy_files(live);
  if (c.state.phase == Phase::kDead) co_return;  // it waits for another `docker rm`

  // The default is for Phase::kRemoving, and resumes the removal that the previous daemon began.
  lifecycle::Input input = lifecycle::RemovalStarted{c.remove_volumes};
  if (is_up(c.state.phase))
    input = co_await inspect_recorded_run(live);
  else if (c.state.phase != Phase::kRemoving)
    input = co_await clean_up_stopped(live);
  if (auto handled = co_await deps_.driver.handle_now(live, std::move(input), std::move(lock)); !handled)
    log::warn("failed to reconcile a container at startup",
              {{"container", c.id}, {"error", handled.error().message}});
}

// Handles a container whose record says that it is running or paused. Returns FoundRunning if its process is
// still alive, and Exited otherwise.
Task<lifecycle::Input> ContainerAdopter::inspect_recorded_run(LivePtr live) {
  Runtime& runtime = deps_.runtime;
  const Container& c = live->record;
  const bool rebooted = !c.state.boot_id.empty() && c.state.boot_id != deps_.settings.boot_id;
  const bool has_exited = runtime.recorded_exit(c.id).has_value();
  // A process that has reused the container's PID has a different start time.
  const bool alive = !has_exited && !rebooted && c.state.pid > 0 && c.state.pid_start != 0 &&
                     runtime.process_start_time(c.state.pid) == c.state.pid_start;
  if (alive) co_return co_await reattach(live);

  deps_.logs.start(live);  // processes the output since the last daemon
  const std::string bundle = deps_.paths.dir(c);
  const int exit_code = co_await runtime.wait_for_exit_code(c.id, bundle);
  co_return lifecycle::Exited{.exit_code = exit_code,
                              .oom_killed = runtime.was_oom_killed(bundle),
                              .trigger = Trigger::kDaemonStart,
                              .lost_in_reboot = rebooted && !has_exited};
}

// Resumes the networking, exit watch, volume accounting and log processing of a container that is still
// alive.
Task<lifecycle::Input> ContainerAdopter::reattach(LivePtr live) {
  Runtime& runtime = deps_.runtime;
  const Container& c = live->record;
  co_await deps_.networking.adopt(live);
  // The previous daemon may have died after it recorded the run and before it started the process. Otherwise
  // this fails without any effect.
  if (c.state.phase == Phase::kRunning) (void)co_await runtime.start(c.id);
  runtime.watch_container(c.id, deps_.paths.dir(c), c.state.pid);
  deps_.mounts.adopt(c);
  deps_.logs.adopt(live);
  log::info("reattached to a running container", {{"container", c.id}, {"pid", c.state.pid}});
  // A container is also frozen (fenced) while the lease on one of its cluster volumes has expired. That does
  // not count as paused, because the container resumes when the lease is renewed.
  const std::string cgroup = cgroup_of(c);
  co_return lifecycle::FoundRunning{runtime.is_frozen(cgroup) &&
                                    (c.state.phase == Phase::kPaused || !runtime.is_fenced(cgroup))};
}

// Releases whatever an interrupted start or teardown has left of a container without a recorded run. A start
// is not recorded until its setup is complete, so every stopped container is torn down.
Task<lifecycle::Input> ContainerAdopter::clean_up_stopped(LivePtr live) {
  const Container& c = live->record;
  deps_.logs.finish(live);
  co_await deps_.bundles.tear_down(live, Records::Write::kImmediate);
  // The conmon of an interrupted start may be about to record the exit of its init process.
  co_await deps_.runtime.wait_for_exit_code(c.id, deps_.paths.dir(c));
  deps_.runtime.clear_exit(c.id);
  co_return lifecycle::FoundStopped{};
}

}  // namespace panal
