#include "engine/containers/containers.h"

namespace panal {

Containers::Containers(Deps deps, ContainerSettings settings)
    : deps_(deps),
      settings_(std::move(settings)),
      paths_(settings_.containers_dir, settings_.mapped_roots_dir),
      records_(deps.loop, deps.db),
      events_(deps.loop, deps.events, [this](const Container& c) { changed.emit(c); }),
      conmon_pool_(deps.loop, deps.entropy, deps.runtime, deps.files, settings_.containers_dir,
                   settings_.execs_dir),
      logs_(deps.loop, settings_.log, settings_.containers_dir, settings_.boot_id),
      links_(records_, deps.networks),
      etc_files_({deps.files, paths_, records_, deps.networks, links_}),
      namespaces_({deps.files, deps.layers, settings_, paths_, records_, deps.networks}),
      mounts_({deps.loop, deps.files, deps.layers, deps.events, deps.images, deps.volumes, settings_, paths_,
               records_, namespaces_}),
      leases_(deps.loop, mounts_),
      networking_({deps.loop, deps.networks, records_, events_, namespaces_, etc_files_}),
      streams_({deps.loop, deps.runtime, paths_, events_}),
      bundles_({deps.loop, deps.runtime, deps.files, deps.layers, deps.networks, settings_, paths_, records_,
                conmon_pool_, logs_, links_, etc_files_, namespaces_, mounts_, networking_, streams_}),
      execs_({deps.loop, deps.runtime, deps.files, deps.layers, settings_, paths_, records_, events_, links_,
              conmon_pool_}),
      health_checks_(deps.loop, execs_),
      remover_({deps.loop, deps.runtime, deps.files, deps.layers, deps.images, deps.volumes, settings_,
                paths_, records_, conmon_pool_, logs_, namespaces_, leases_, bundles_, execs_}),
      driver_({deps.loop, deps.runtime, settings_.boot_id, records_, events_, bundles_, health_checks_,
               remover_}),
      lifecycle_({deps.loop, deps.runtime, paths_, records_, events_, driver_}),
      adopter_({deps.loop, deps.runtime, settings_, paths_, records_, logs_, mounts_, networking_, bundles_,
                remover_, driver_, lifecycle_}),
      mount_resolver_({deps.files, deps.images, deps.volumes, settings_, paths_, records_}),
      creator_({deps.loop, deps.entropy, deps.runtime, deps.files, deps.images, deps.networks, settings_,
                paths_, records_, events_, conmon_pool_, links_, namespaces_, mount_resolver_}),
      updates_({deps.loop, deps.runtime, deps.files, deps.networks, settings_, paths_, records_, events_,
                etc_files_}),
      files_({deps.loop, deps.runtime, deps.files, deps.layers, deps.rootfs_files, paths_, records_, events_,
              namespaces_, mounts_, leases_, lifecycle_}) {
  deps.runtime.on_log_rotation([this](const std::string& id) {
    if (const LivePtr live = records_.get(id)) logs_.on_rotated(live);
  });
  deps.networks.set_link_resolver(links_);
  deps.networks.set_static_allocations(networking_);
}

Containers::~Containers() = default;

Result<> Containers::load() {
  TRYV(deps_.files.make_dirs(settings_.containers_dir, 0710));
  TRYV(deps_.files.make_dirs(settings_.execs_dir, 0700));
  TRYV(records_.load());
  for (const auto& [id, live] : records_.all()) {
    // A power loss may have kept the record but not its directory, which then held nothing durable. A full
    // disk must not stop the load.
    (void)ensure_container_dir(deps_.files, paths_, live->record);
    live->layer_pin = std::make_unique<Images::Pin>(deps_.images, all_layers(live->record));
  }
  return {};
}

void Containers::shutdown() {
  driver_.shutdown();
  health_checks_.shutdown();
  leases_.shutdown();
  conmon_pool_.shutdown();
  logs_.shutdown();
  records_.flush();
}

bool Containers::is_idle() const {
  return lifecycle_.is_idle() && driver_.is_idle() && remover_.is_idle() && health_checks_.is_idle() &&
         execs_.is_idle() && leases_.is_idle() && logs_.is_idle() && conmon_pool_.is_idle();
}

}  // namespace panal
