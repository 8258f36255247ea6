#include "engine/containers/container_files.h"

#include "engine/containers/init_layer.h"
#include "engine/containers/transitions.h"
#include "engine/containers/user_paths.h"

namespace panal {

// Returns a view of the root file system alone. The view's lease keeps it mounted, even for a stopped
// container.
Task<Result<RootfsView>> ContainerFiles::open_rootfs(LivePtr live) {
  RootfsView view;
  CO_TRY(view.lease, co_await deps_.mounts.acquire_lease(live));
  const Container& c = live->record;
  view.root = host_.paths.merged(c);
  if (!host_.uses_user_namespace(c)) co_return view;

  // The operation sees the owners of files as the container does. A stopped container has no user namespace,
  // so the operation enters the daemon's one with the same map.
  const bool has_process = is_up(c.state.phase);
  const ContainerSettings& settings = host_.settings;
  view.user_ns =
      has_process ? "/proc/" + std::to_string(c.state.pid) + "/ns/user" : settings.mapped_namespace;
  view.root_uid = has_process ? c.state.root_uid : settings.ids.root_uid();
  view.root_gid = has_process ? c.state.root_gid : settings.ids.root_gid();
  co_return view;
}

// Like open_rootfs(), but the view includes the container's mounts and its generated files in /etc. A tmpfs
// is left out, because it has no source on the host.
Task<Result<RootfsView>> ContainerFiles::open_with_mounts(LivePtr live) {
  CO_TRYV(co_await host_.shares.reach(mount_paths(live->record)));
  CO_TRY(RootfsView view, co_await open_rootfs(live));
  const Container& c = live->record;
  view.read_only = c.host.readonly_rootfs;
  std::set<std::string> destinations;
  for (const auto& mount : c.mounts) {
    destinations.insert(mount.destination);
    if (mount.type != "tmpfs")
      view.mounts.push_back({host_.paths.mount_source(c, mount), mount.destination, !mount.rw});
  }
  // With --network container:NAME, the generated files are those of the other container.
  const std::string etc_dir = host_.paths.dir(deps_.records.network_owner(c));
  for (const std::string name : {"/hosts", "/hostname", "/resolv.conf"})
    if (!destinations.contains("/etc" + name) && host_.files.exists(etc_dir + name))
      view.mounts.push_back({etc_dir + name, "/etc" + name, c.host.readonly_rootfs});
  co_return view;
}

Task<Result<std::string>> ContainerFiles::stat(LivePtr live, std::string path) {
  CO_TRY(RootfsView view, co_await open_with_mounts(live));
  view.read_only = true;
  co_return co_await deps_.rootfs_files.stat(std::move(view), std::move(path));
}

Task<Result<>> ContainerFiles::read_archive(LivePtr live, std::string path,
                                            std::function<Task<Result<>>(std::string stat)> on_stat,
                                            Sink sink) {
  CO_TRY(RootfsView view, co_await open_with_mounts(live));
  view.read_only = true;
  const auto emit_and_report = [&](std::string path_stat) {
    deps_.events.emit(live->record, "archive-path");
    return on_stat(std::move(path_stat));
  };
  co_return co_await deps_.rootfs_files.read_archive(std::move(view), std::move(path), emit_and_report,
                                                     std::move(sink));
}

Task<Result<>> ContainerFiles::extract_archive(LivePtr live, std::string path, bool no_overwrite_dir_non_dir,
                                               Owner owner, Source source) {
  CO_TRY(RootfsView view, co_await open_with_mounts(live));
  ExtractOptions options;
  options.no_overwrite_dir_non_dir = no_overwrite_dir_non_dir;
  if (const std::string& user = live->record.config.user; owner == Owner::kContainerUser && !user.empty()) {
    CO_TRY(const ResolvedUser resolved, host_.resolve_user_in_root(view.root, user));
    options.owner = {resolved.uid, resolved.gid};
  }
  CO_TRYV(co_await deps_.rootfs_files.extract_archive(std::move(view), std::move(path), options,
                                                      std::move(source)));
  deps_.events.emit(live->record, "extract-to-dir");
  co_return Result<>{};
}

Task<Result<>> ContainerFiles::export_rootfs(LivePtr live, Sink sink) {
  const Container& c = live->record;
  if (lifecycle::is_marked_for_removal(live->state()))
    co_return fail(Code::kConflict, "You cannot export container " + c.id + " which is " +
                                        (c.state.phase == Phase::kDead ? "Dead" : "being removed"));
  CO_TRY(RootfsView view, co_await open_rootfs(live));
  view.read_only = true;
  CO_TRYV(co_await deps_.rootfs_files.export_rootfs(std::move(view), std::move(sink)));
  deps_.events.emit(c, "export");
  co_return Result<>{};
}

Task<Result<>> ContainerFiles::export_layer(LivePtr live, Pause pause, Sink sink,
                                            std::optional<int64_t> epoch) {
  co_await wait_for_transition(host_.loop, live);
  const Container& c = live->record;
  if (lifecycle::is_marked_for_removal(live->state()))
    co_return fail(Code::kConflict, "You cannot commit container " + c.id + " which is being removed");
  const std::string upper = host_.paths.writable_layer(c);
  if (!host_.files.exists(upper)) co_return Result<>{};

  bool paused = false;
  if (pause == Pause::kYes && c.state.phase == Phase::kRunning) {
    const auto frozen = co_await deps_.lifecycle.pause(live, lifecycle::PauseCause::kCommit);
    // The failure does not matter if the process has exited.
    if (!frozen && host_.runtime.process_start_time(c.state.pid) == c.state.pid_start) co_return frozen;
    paused = frozen.has_value();
  }
  auto result = co_await deps_.rootfs_files.export_layer(upper, epoch, std::move(sink));
  if (paused) (void)co_await deps_.lifecycle.unpause(live);  // another command may have unpaused or killed it
  co_return result;
}

Task<Result<>> ContainerFiles::list_changes(LivePtr live, Sink sink) {
  const Container& c = live->record;
  const std::string upper = host_.paths.writable_layer(c);
  if (!host_.files.exists(upper)) co_return co_await sink("null\n");  // it has never started
  CO_TRY(auto layers, deps_.mounts.image_layer_dirs(c));
  // The init layer holds the files that the engine adds, such as /.dockerenv. They count as part of the
  // image, so that they are not listed as changes.
  if (const std::string init = init_layer_link(host_.paths.rootfs(c)); host_.files.exists(init))
    layers.push_back(init);
  co_return co_await deps_.rootfs_files.list_changes(upper, std::move(layers), std::move(sink));
}

}  // namespace panal
