#include "recovery/node/download.h"

#include "recovery/node/copy_comparison.h"
#include "recovery/node/host_path_download.h"
#include "recovery/node/image_download.h"
#include "recovery/node/inventory.h"
#include "recovery/node/mount_users.h"
#include "recovery/node/replacement.h"

namespace panal {

// ---- Local volumes and bind mounts

static Task<Result<>> replace_data(const BackupEngine& engine, const NodeRequest& request,
                                   Repository& repository, NodeReply& reply) {
  const BackupItem& item = request.transfers.front().item;
  CO_TRYV(check_is_not_in_use(engine, item));
  CO_TRY(const DataReplacement replacement, co_await DataReplacement::open(engine, request));
  CO_TRY(reply.kept_paths, co_await replacement.inspect());
  // A copy in a new place replaces nothing that a container could go on with.
  const auto check_writers = [&]() -> Task<Result<>> {
    if (!request.replaces_data) co_return Result<>{};
    co_return co_await check_has_no_writer(engine, replacement.path(), reply.kept_paths);
  };
  Result<> result = co_await check_writers();
  if (result) result = co_await replacement.stage(repository, reply);
  // The download may have taken hours.
  if (result) result = co_await check_writers();
  if (result) result = check_is_not_in_use(engine, item);
  if (result) {
    result = co_await replacement.exchange(reply.kept_paths, reply);
    if (!result && !co_await replacement.revert(reply.kept_paths, reply))
      result.error().message += "; some of its files may be in a directory or volume named before-restore";
  }
  co_await replacement.remove_staged();
  if (result) co_await replacement.remove_previous_if_empty(reply);
  co_return result;
}

static Task<Result<>> download_local_volume(const BackupEngine& engine, const NodeRequest& request,
                                            Repository& repository, NodeReply& reply) {
  const std::string& name = request.transfers.front().item.name;
  const bool is_created = !engine.volumes.find(name);
  engine.volumes.lock(name);
  const auto replaced = co_await replace_data(engine, request, repository, reply);
  engine.volumes.unlock(name);
  // An empty volume would pass for the restored one. If the removal fails, the first error matters more.
  if (!replaced && is_created && engine.containers.records().containers_using_volume(name).empty())
    (void)co_await engine.volumes.remove(name, /*force=*/false);
  co_return replaced;
}

static Task<Result<>> download_bind_mount(const BackupEngine& engine, const NodeRequest& request,
                                          Repository& repository, NodeReply& reply) {
  const BackupItem& item = request.transfers.front().item;
  const MountUsers users(engine.containers, {});
  CO_TRYV(co_await users.check_stays_in_grant(engine.restic.shares, item.host_path()));
  const auto check = [item](HostFiles& files, const std::string&) { return check_place(files, item); };
  CO_TRY(const std::string warning, co_await engine.restic.shares.access(UserPath(item.host_path()), check));
  if ((request.replaces_data || request.skips_damaged_files) && !request.is_covered) {
    CO_TRYV(co_await replace_data(engine, request, repository, reply));
  } else {
    CO_TRYV(co_await download_host_path(engine, request, repository));
    reply.warning = repository.extract_warning();
  }
  if (!warning.empty()) reply.warning = warning + (reply.warning.empty() ? "" : "; " + reply.warning);
  co_return Result<>{};
}

Task<Result<>> create_volume_with_options(const BackupEngine& engine, BackupItem item) {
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

Task<Result<>> check_copy_exists(Repository& repository, std::string snapshot) {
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
    co_return co_await extract_item(engine, request, transfers[volume]->item, repository, std::move(dir),
                                    reply);
  };
  // Only a running container makes them a group.
  const bool are_idle = std::ranges::all_of(volumes, [&engine](const ExportableVolume& volume) {
    return check_is_not_in_use(engine, {.name = volume.name}).has_value();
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

// The same directory may have lost its files since. Either it or the copy may then be what the user wants.
static Task<Result<>> check_original_is_whole(const BackupEngine& engine, BackupItem item,
                                              Repository& repository) {
  if (item.is_file || !item.has_data()) co_return Result<>{};
  const auto is_whole = co_await has_data_of_copy(engine, item, ContentComparison::Origin::kSame, repository);
  if (!is_whole && is_whole.error().code != Code::kTooLarge) co_return fail(is_whole.error());
  if (is_whole.value_or(false)) co_return Result<>{};
  co_return fail(Code::kConflict, fmt::format("the node still has it, but {}: \"panal backup restore "
                                              "--volume {}\" sets its files aside, and restores the copy",
                                              is_whole ? "without much of the copy's data"
                                                       : "it is too large to compare with the copy",
                                              item.id));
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

  Repository repository(engine.restic, request.access(request.transfers.front()), std::move(cancel));
  if (request.keeps_original && is_image) {
    reply.has_kept_original = engine.images.catalog().resolve_content(item.name).has_value();
  } else if (request.keeps_original) {
    CO_TRY(reply.has_kept_original, co_await has_original_data(engine, item, request.nested_paths));
    if (reply.has_kept_original) CO_TRYV(co_await check_original_is_whole(engine, item, repository));
  }
  if (!reply.has_kept_original) {
    CO_TRYV(co_await check_copy_exists(repository, item.copy.snapshot));
    if (is_image) {
      CO_TRYV(co_await download_image(engine, item, repository));
    } else if (is_host_path) {
      CO_TRYV(co_await download_bind_mount(engine, request, repository, reply));
    } else {
      CO_TRYV(co_await download_local_volume(engine, request, repository, reply));
    }
  }
  if (!is_image) reply.origin = (co_await find_data(engine, item)).value_or(FoundData{}).origin;
  co_return reply;
}

}  // namespace panal
