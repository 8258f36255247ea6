#include "engine/containers/containers.h"

#include "base/log.h"

namespace panal {

Containers::Containers(Deps deps, ContainerSettings settings)
    : host_{deps.loop,   deps.entropy,       deps.runtime, deps.files, deps.volumes.shares(),
            deps.layers, std::move(settings)},
      images_(deps.images),
      records_(deps.loop, deps.db),
      events_(deps.loop, deps.events, changed),
      conmon_pool_(host_),
      logs_(deps.loop, host_.settings),
      links_(records_, deps.networks),
      etc_files_(host_, {records_, deps.networks, deps.networks.resolver(), links_}),
      mounts_(host_, {deps.events, deps.images, deps.volumes, records_}),
      disks_(host_, records_, deps.volumes),
      networking_(host_, {deps.networks, records_, events_, etc_files_}),
      streams_(host_, events_),
      bundles_(host_, {records_, conmon_pool_, logs_, links_, etc_files_, mounts_, networking_, disks_}),
      execs_(host_, {records_, events_, links_, conmon_pool_}),
      health_checks_(deps.loop, execs_),
      remover_(host_, {deps.images, deps.volumes, records_, conmon_pool_, execs_, before_removal}),
      driver_(host_, {records_, events_, bundles_, health_checks_, remover_, disks_}),
      lifecycle_(host_, {records_, events_, driver_}),
      mount_resolver_(host_, {deps.images, deps.volumes, records_}),
      creator_(host_, {deps.images, deps.networks, records_, events_, conmon_pool_, links_, mount_resolver_}),
      updates_(host_, {deps.networks, records_, events_, etc_files_}),
      files_(host_, {deps.rootfs_files, records_, events_, mounts_, lifecycle_}) {
  deps.runtime.on_log_rotation([this](const std::string& id) {
    if (const LivePtr live = records_.get(id)) logs_.on_rotated(live);
  });
  deps.networks.hooks().links = &links_;
  deps.networks.hooks().static_allocations = &networking_;
}

Containers::~Containers() = default;

Result<> Containers::load() {
  TRYV(host_.files.make_dirs(host_.settings.containers_dir, 0710));
  TRYV(host_.files.make_dirs(host_.settings.execs_dir, 0700));
  TRYV(records_.load());
  for (const auto& [id, live] : records_.all()) {
    // A power loss may have kept the record but not its directory, which then held nothing durable. A full
    // disk must not stop the load.
    (void)host_.ensure_container_dir(live->record);
    live->layer_pin = std::make_unique<Images::Pin>(images_, all_layers(live->record));
  }
  return {};
}

Task<Result<>> Containers::adopt(std::optional<int> stop_within_seconds) {
  const auto no_restarts = co_await driver_.suspend_restarts();
  const std::vector<LivePtr> containers = records_.snapshot();
  // The volumes and, further down, the addresses and ports of running containers are reserved before any
  // container is adopted.
  for (const auto& live : containers)
    if (is_up(live->record.state.phase)) mounts_.reserve_volumes(live->record);
  // An exit that is handled any earlier could unmount a volume that another container uses, and a restart
  // could take that container's address.
  CO_TRYV(host_.runtime.watch_exits());
  co_await host_.runtime.wait_for_orphaned_creates();
  // The first start should not wait for the profile. A failure is only logged, because each start reports it
  // again.
  if (host_.settings.machine.apparmor_default)
    if (auto loaded = co_await host_.settings.load_apparmor_profile(kDefaultAppArmorProfile); !loaded)
      log::error(loaded.error().message, {});
  co_await networking_.reserve_recorded();
  for (const auto& live : containers) co_await adopt_container(live);

  // The container of a build step never outlives the daemon that ran the build.
  for (const auto& live : containers) {
    if (!live->record.is_build_step || live->removed) continue;
    if (auto removed = co_await lifecycle_.remove(live, /*force=*/true, /*volumes=*/true); !removed)
      log::warn("failed to remove a leftover build container",
                {{"container", live->record.id}, {"error", removed.error().message}});
  }
  if (stop_within_seconds) co_await lifecycle_.interrupt_all(*stop_within_seconds);
  // Files without a record are removed only if all records could be read, because they may otherwise belong
  // to an unreadable one.
  if (!records_.has_unreadable_rows()) remover_.start_removing_orphans();
  co_return Result<>{};
}

Task<void> Containers::adopt_container(LivePtr live) {
  auto lock = co_await live->mutex.lock(host_.loop);
  const Container& c = live->record;
  if (live->removed) co_return;  // its exit was handled in the meantime
  co_await logs_.rename_legacy_files(live);
  if (c.state.phase == Phase::kDead) co_return;  // it waits for another `docker rm`

  // A removal that the previous daemon began is resumed.
  lifecycle::Input input = lifecycle::RemovalStarted{c.remove_volumes};
  if (c.state.phase != Phase::kRemoving) input = co_await bundles_.recover(live);
  if (auto handled = co_await driver_.handle_now(live, std::move(input), std::move(lock)); !handled)
    log::warn("failed to reconcile a container at startup",
              {{"container", c.id}, {"error", handled.error().message}});
}

void Containers::shutdown() {
  driver_.shutdown();
  health_checks_.shutdown();
  mounts_.shutdown();
  networking_.shutdown();
  conmon_pool_.shutdown();
  logs_.shutdown();
  records_.flush();
}

bool Containers::is_idle() const {
  return lifecycle_.is_idle() && driver_.is_idle() && remover_.is_idle() && health_checks_.is_idle() &&
         execs_.is_idle() && mounts_.is_idle() && networking_.is_idle() && logs_.is_idle() &&
         conmon_pool_.is_idle() && disks_.is_idle();
}

}  // namespace panal
