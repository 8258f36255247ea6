#include "recovery/node/download.h"

#include "agent/volumes/retention.h"
#include "recovery/node/host_path_download.h"
#include "recovery/node/image_download.h"
#include "recovery/node/inventory.h"

namespace panal {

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
  const Labels labels = {{kReplacedDataLabel, volume.name}};
  bool is_created = false;
  CO_TRY(const Volume* created, co_await engine.volumes.ensure(name, "local", labels, {}, is_created));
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
  const auto read = [](HostFiles& own, const std::string& dir) { return own.is_empty_dir(dir); };
  const auto is_empty = co_await engine.restic.shares.access(UserPath(volume.mountpoint), read);
  if (!is_empty && is_empty.error().code != Code::kNotFound) co_return fail(is_empty.error());
  if (!is_empty.value_or(true)) {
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

static Task<Result<>> create_volume_with_options(const BackupEngine& engine, BackupItem item) {
  const std::string driver = item.driver.empty() ? "local" : item.driver;
  bool is_created = false;
  CO_TRY(const Volume* volume,
         co_await engine.volumes.ensure(item.name, driver, item.labels, item.options, is_created));
  // A person may have pointed a volume without a copy to its new device.
  if (volume->options != item.options && (volume->options.empty() || !item.is_definition))
    co_return fail(Code::kConflict, "volume " + item.name + " exists with other options: remove it");
  co_return co_await engine.volumes.sync();
}

// ---- Requests

static Task<Result<>> check_copy_exists(Repository& repository, std::string snapshot) {
  auto found = co_await repository.find({snapshot});
  if (!found && found.error().code == Code::kNotFound)
    found.error().message += ", and --at selects another backup";
  co_return found;
}

static Task<Result<NodeReply>> download_cluster_volumes(const BackupEngine& engine,
                                                        const NodeRequest& request, Cancel cancel) {
  std::vector<ExportableVolume> volumes;
  std::map<std::string, const Transfer*> transfers;
  int64_t size_bytes = 0;
  for (const Transfer& transfer : request.transfers) {
    const BackupItem& item = transfer.item;
    Repository repository(engine.restic, request.access(transfer), cancel);
    CO_TRYV(co_await check_copy_exists(repository, item.copy.snapshot));
    volumes.push_back({item.name, item.labels, item.options});
    transfers[item.name] = &transfer;
    size_bytes += item.copy.size_bytes;
  }
  NodeReply reply;
  const auto extract = [&](std::string volume, std::string dir) -> Task<Result<>> {
    if (!transfers.contains(volume)) co_return fail(Code::kConflict, "the volume was removed meanwhile");
    Repository repository(engine.restic, request.access(*transfers[volume]), cancel);
    CO_TRYV(co_await repository.extract(transfers[volume]->item.copy.snapshot, std::move(dir)));
    if (reply.warning.empty()) reply.warning = repository.extract_warning();
    co_return Result<>{};
  };
  // Only a running container makes them a group.
  const bool are_idle = std::ranges::all_of(volumes, [&engine](const ExportableVolume& volume) {
    return check_not_running(engine, volume.name).has_value();
  });
  for (const ExportableVolume& volume : volumes) {
    CO_TRY(const std::string saved_as,
           co_await engine.trees.replace(are_idle ? std::vector(1, volume) : volumes, size_bytes, extract));
    if (!saved_as.empty()) reply.saved_as = saved_as;
    if (!are_idle) break;
    size_bytes -= transfers[volume.name]->item.copy.size_bytes;
  }
  for (const ExportableVolume& volume : engine.trees.list())
    if (volume.name == volumes.front().name) reply.origin.created = volume.created;
  co_return reply;
}

static Task<Result<bool>> has_original_data(const BackupEngine& engine, BackupItem item,
                                            std::vector<std::string> nested_paths) {
  const auto found = co_await find_data(engine, item);
  if (!found && found.error().is(kUnresponsiveShare)) co_return fail(found.error());
  if (!found || item.loss == DataLoss::kEmptied || !item.was_copied_from(found->origin)) co_return false;
  if (found->path.is_regular) co_return true;
  const std::string& path = found->path.real_path;
  const auto examine = [path, nested_paths](HostFiles& files) -> Result<bool> {
    if (!check_no_unfinished_restore(files, path)) return false;
    return has_other_files(files, path, nested_paths);
  };
  co_return co_await engine.restic.shares.access_all({UserPath::tree(path)}, examine);
}

Task<Result<NodeReply>> download_items(const BackupEngine& engine, const NodeRequest& request,
                                       Cancel cancel) {
  const BackupItem& item = request.transfers.front().item;
  if (item.kind == BackupKind::kClusterVolume)
    co_return co_await download_cluster_volumes(engine, request, std::move(cancel));
  const bool is_image = item.kind == BackupKind::kImage, is_host_path = !item.host_path().empty();
  NodeReply reply;
  if (item.is_definition || (is_host_path && item.kind == BackupKind::kLocalVolume))
    CO_TRYV(co_await create_volume_with_options(engine, item));
  if (item.is_definition) co_return reply;

  if (request.keeps_original && is_image) {
    reply.has_kept_original = engine.images.catalog().resolve_content(item.name).has_value();
  } else if (request.keeps_original) {
    CO_TRY(reply.has_kept_original, co_await has_original_data(engine, item, request.nested_paths));
  }
  if (!reply.has_kept_original) {
    Repository repository(engine.restic, request.access(request.transfers.front()), std::move(cancel));
    CO_TRYV(co_await check_copy_exists(repository, item.copy.snapshot));
    if (is_image) {
      CO_TRYV(co_await download_image(engine, item, repository));
    } else if (is_host_path) {
      CO_TRY(reply.warning, co_await download_host_path(engine, request, repository));
    } else {
      CO_TRY(reply.saved_as, co_await download_local_volume(engine, item, repository));
      if (const auto saved = engine.volumes.find(reply.saved_as))
        reply.saved_origin.created = (*saved)->created;
    }
    if (!repository.extract_warning().empty())
      reply.warning += (reply.warning.empty() ? "" : "; ") + repository.extract_warning();
  }
  if (!is_image) reply.origin = (co_await find_data(engine, item)).value_or(FoundData{}).origin;
  co_return reply;
}

}  // namespace panal
