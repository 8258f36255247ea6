#include "recovery/node/download.h"

#include "agent/volumes/retention.h"
#include "engine/images/load.h"
#include "recovery/node/mount_users.h"

namespace panal {

// In a bind mount's directory, it marks the other files as those of an interrupted restore.
static constexpr const char* kUnfinishedMarker = ".panal-restore";

static Task<Result<>> remove_directory(const BackupEngine& engine, std::string dir) {
  HostFiles& files = engine.restic.files;
  if (!files.exists(dir)) co_return Result<>{};
  co_return co_await blocking(engine.restic.loop, [&] { return files.remove_tree(dir); }, Lane::kLong);
}

// ---- Local volumes

static Result<> check_not_running(const BackupEngine& engine, const std::string& name) {
  for (const std::string& id : engine.containers.records().containers_using_volume(name))
    if (const LivePtr user = engine.containers.records().get(id);
        user && is_running(user->record.state.phase))
      return fail(Code::kConflict, "container " + user->record.name + " is using volume " + name +
                                       ": stop it or scale its service to 0, or restore to another name");
  return {};
}

// Moves the volume's files to a new volume, and returns its name.
static Task<Result<std::string>> set_data_aside(const BackupEngine& engine, Volume volume) {
  const std::string name =
      unused_name(volume.name + "-before-restore-" + minute_stamp(engine.restic.loop.wall_now()),
                  [&engine](const std::string& other) { return engine.volumes.find(other).has_value(); });
  bool is_created = false;
  CO_TRY(const Volume* created, co_await engine.volumes.ensure(name, "local", {}, {}, is_created));
  const std::string dir = created->mountpoint;
  CO_TRYV(co_await engine.volumes.sync());
  CO_TRYV(engine.restic.files.rename(volume.mountpoint, dir));
  engine.volumes.changed.emit(name);
  co_return name;
}

static Task<Result<std::string>> replace_local_data(const BackupEngine& engine, Volume volume,
                                                    std::string snapshot, Repository& repository) {
  HostFiles& files = engine.restic.files;
  const std::string parent = volume.mountpoint.substr(0, volume.mountpoint.rfind('/'));
  const std::string staged = parent + "/_restore";
  CO_TRYV(check_not_running(engine, volume.name));
  CO_TRYV(co_await remove_directory(engine, staged));
  CO_TRYV(files.make_dirs(staged));
  Result<> extracted = co_await repository.extract(std::move(snapshot), staged);
  if (extracted) extracted = check_not_running(engine, volume.name);
  if (!extracted) {
    (void)co_await remove_directory(engine, staged);  // The next restore removes it, too.
    co_return fail(extracted.error());
  }

  std::string saved_as;
  if (!files.list_dir(volume.mountpoint).empty()) {
    CO_TRY(saved_as, co_await set_data_aside(engine, volume));
  }
  CO_TRYV(files.rename(staged, volume.mountpoint));
  CO_TRYV(co_await engine.restic.host.sync_file_system(parent));
  co_return saved_as;
}

static Task<Result<std::string>> download_local_volume(const BackupEngine& engine, BackupItem item,
                                                       Repository& repository) {
  Volumes& volumes = engine.volumes;
  if (const auto other = volumes.find(item.name);
      other && ((*other)->driver != "local" || (*other)->options.contains("device")))
    co_return fail(Code::kConflict, "volume " + item.name + " exists with another driver or a device");
  bool is_created = false;
  CO_TRY(const Volume* found, co_await volumes.ensure(item.name, "local", item.labels, {}, is_created));
  volumes.lock(item.name);
  auto saved_as = co_await replace_local_data(engine, *found, item.copy.snapshot, repository);
  volumes.unlock(item.name);
  // An empty volume would pass for the restored one. If the removal fails, the first error matters more.
  if (!saved_as && is_created && engine.containers.records().containers_using_volume(item.name).empty())
    (void)co_await volumes.remove(item.name, /*force=*/false);
  co_return saved_as;
}

// ---- The other kinds

static Task<Result<>> download_bind(const BackupEngine& engine, BackupItem item, Repository& repository) {
  HostFiles& files = engine.restic.files;
  CO_TRYV(MountUsers(engine.containers, {}).check_stays_in_grant(files, item.name));
  const std::string marker = item.name + "/" + kUnfinishedMarker;
  if (!files.list_dir(item.name).empty() && !files.exists(marker))
    co_return fail(Code::kConflict, "the directory " + item.name + " is not empty: move it away");
  CO_TRYV(files.make_dirs(item.name, 0755));
  CO_TRYV(files.write_file(marker, ""));
  CO_TRYV(co_await repository.extract(item.copy.snapshot, item.name));
  co_return files.remove_file(marker);
}

static Task<Result<>> download_image(const BackupEngine& engine, BackupItem item, Repository& repository) {
  const Producer dump = [&](Sink sink) {
    return repository.dump(item.copy.snapshot, "/image.tar", std::move(sink));
  };
  const Consumer load = [&](Source source) -> Task<Result<>> {
    CO_TRYV(co_await load_image_archive(engine.images, engine.layers, std::move(source), {}));
    co_return Result<>{};
  };
  CO_TRYV(co_await run_pipe(engine.restic.loop, dump, load));
  if (!item.image_tag.empty()) CO_TRYV(engine.images.tag(item.image_id, item.image_tag));
  co_return co_await engine.restic.host.sync_file_system(engine.data_root);
}

Task<Result<std::string>> download_item(const BackupEngine& engine, BackupItem item, Repository& repository) {
  if (auto found = co_await repository.find({item.copy.snapshot}); !found) {
    if (found.error().code == Code::kNotFound) found.error().message += ", and --at selects another backup";
    co_return fail(found.error());
  }

  if (item.kind == BackupKind::kLocalVolume)
    co_return co_await download_local_volume(engine, item, repository);
  if (item.kind == BackupKind::kClusterVolume) {
    const auto extract = [&](std::string dir) {
      return repository.extract(item.copy.snapshot, std::move(dir));
    };
    co_return co_await engine.trees.replace({item.name, item.labels, item.options}, item.copy.size_bytes,
                                            extract);
  }
  CO_TRYV(co_await (item.kind == BackupKind::kBind ? download_bind(engine, item, repository)
                                                   : download_image(engine, item, repository)));
  co_return std::string();
}

}  // namespace panal
