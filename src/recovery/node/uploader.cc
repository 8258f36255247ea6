#include "recovery/node/uploader.h"

#include <algorithm>

#include "engine/images/save.h"
#include "recovery/node/directory_upload.h"
#include "recovery/node/set_aside.h"
#include "recovery/node/sqlite_logs.h"
#include "recovery/node/suspension.h"

namespace panal {

Repository Uploader::repository(size_t index) const {
  return {engine_.restic, request_.access(request_.transfers[index]), cancel_};
}

Task<void> Uploader::run() {
  co_await resume_containers(engine_);
  co_await remove_local_copies(engine_);
  std::vector<std::string> repositories;
  for (size_t index = 0; index < request_.transfers.size() && !cancel_->is_cancelled(); ++index) {
    const BackupItem& next = item(index);
    repositories.push_back(next.repository);
    if (handled_.contains(index)) continue;
    if (next.kind == BackupKind::kClusterVolume) {
      // A snapshot may have to be from the same instant as a live directory, so it is taken later.
      if (!engine_.trees.has_snapshots()) co_await upload_cluster_volume(index);
    } else if (next.kind == BackupKind::kImage) {
      co_await finish(index, co_await upload_image(index));
    } else if (!next.host_path().empty()) {
      live_directories_.push_back({index, next.host_path()});
    } else if (const auto volume = engine_.volumes.find(next.name)) {
      live_directories_.push_back({index, (*volume)->mountpoint});
    } else {
      co_await finish(index, fail(volume.error()));
    }
  }
  co_await upload_live_directories();
  for (size_t index = 0; index < request_.transfers.size() && !cancel_->is_cancelled(); ++index) {
    if (!handled_.contains(index)) co_await upload_cluster_volume(index);
    co_await upload_live_directories();
  }
  if (!cancel_->is_cancelled()) co_await remove_other_caches(engine_.restic, std::move(repositories));
}

Task<void> Uploader::check_links(size_t index, std::string dir) {
  Repository target = repository(index);
  if (!co_await engine_.restic.host.has_unusual_link(std::move(dir))) co_return;
  if (co_await target.saves_unusual_links()) co_return;
  omissions_[index] =
      "the attributes of symbolic links, and their targets that are not UTF-8: install restic 0.16 or later";
}

Task<void> Uploader::finish(size_t index, Result<BackupCopy> copy) {
  handled_.insert(index);
  // A leader that does not know flaws sees the error, and keeps the previous copy.
  NodeReply reply{.index = index,
                  .copy = copy.value_or(BackupCopy{}),
                  .error = copy ? copy->flaw : copy.error().message,
                  .warning = omissions_[index],
                  .is_target_full = !copy && copy.error().is(kTargetFull)};
  if (!co_await send_reply_(std::move(reply))) cancel_->cancel();
}

std::optional<size_t> Uploader::find_cluster_volume(const std::string& name) const {
  for (size_t index = 0; index < request_.transfers.size(); ++index)
    if (item(index).kind == BackupKind::kClusterVolume && item(index).name == name) return index;
  return std::nullopt;
}

// Also uploads the other volumes of its group, from the same instant, unless `accept` rejects that.
Task<void> Uploader::upload_cluster_volume(size_t index, std::function<Task<bool>()> accept) {
  const auto keep_manifest = [this](std::string volume, std::string path) -> Task<Result<>> {
    const auto member = find_cluster_volume(volume);
    if (!member) co_return Result<>{};
    DirectoryUpload upload(engine_.restic, repository(*member));
    co_return co_await upload.keep_manifest(std::move(path));
  };
  const auto upload_group = [&](std::vector<ExportedVolume> group) -> Task<void> {
    if (accept && !co_await accept()) co_return;
    for (const ExportedVolume& volume : group) {
      const auto member = find_cluster_volume(volume.name);
      if (!member || !handled_.insert(*member).second) continue;
      if (volume.dir == volume.live_dir) {
        live_directories_.push_back({*member, volume.dir});
        continue;
      }
      DirectoryUpload upload(engine_.restic, repository(*member));
      auto copy = co_await upload.add_clone(volume.dir, item(*member).copy);
      if (copy) copy->time = volume.time;
      co_await check_links(*member, volume.dir);
      co_await finish(*member, std::move(copy));
    }
  };
  const auto read = co_await engine_.trees.read(item(index).name, keep_manifest, upload_group);
  if (!read) co_await finish(index, fail(read.error()));
}

// The archive has no tags, because later backups use it again after those have moved.
Task<Result<BackupCopy>> Uploader::upload_image(size_t index) {
  const Producer save = [this, index](Sink sink) -> Task<Result<>> {
    CO_TRY(auto entries, archive_entries_for(engine_.images, engine_.layers, {item(index).image_id}, {}));
    co_return co_await save_image_archive(engine_.images, engine_.layers, std::move(entries),
                                          std::move(sink));
  };
  Repository target = repository(index);
  CO_TRY(const auto snapshots, co_await target.list());
  CO_TRY(BackupCopy copy, co_await target.add_stream("image.tar", save));
  copy.time = engine_.restic.loop.wall_now();
  copy.has_lost_predecessor = is_lost_copy(snapshots, item(index).copy);
  co_return copy;
}

static Result<BackupCopy> take_live_copy(LiveDirectory& live) {
  if (live.copy && !live.sqlite_flaw.empty())
    live.copy->flaw += (live.copy->flaw.empty() ? "" : "; ") + live.sqlite_flaw;
  return std::move(live.copy);
}

Task<void> Uploader::upload_live_directories() {
  while (!live_directories_.empty() && !cancel_->is_cancelled()) {
    std::vector<LiveDirectory> group = co_await upload_first_passes();
    if (group.empty() || cancel_->is_cancelled()) continue;
    ConsistentUpload upload(engine_, request_, group, snapshot_upload_for(group), cancel_);
    co_await upload.run();
    for (LiveDirectory& live : group) co_await finish(live.index, take_live_copy(live));
  }
}

bool Uploader::needs_consistency(BackupMode mode) const {
  return mode >= BackupMode::kPause || (mode == BackupMode::kUnlabeled && request_.pauses_writers);
}

bool Uploader::shares_containers(const MountUsers& users, size_t index,
                                 const std::vector<LiveDirectory>& group) const {
  const std::vector<LivePtr> own = users.to_suspend(item(index), users.mode_of(item(index)));
  return !own.empty() && std::ranges::any_of(group, [&](const LiveDirectory& live) {
    return std::ranges::find_first_of(own, users.to_suspend(item(live.index), live.mode)) != own.end();
  });
}

// Reads the next directory, and those that containers connect to it, while the containers run. Returns those
// that must be from one instant, and finishes the others.
Task<std::vector<LiveDirectory>> Uploader::upload_first_passes() {
  std::vector<LiveDirectory> group;
  while (!cancel_->is_cancelled()) {
    const MountUsers users(engine_.containers, request_.service_labels);
    const auto next = std::ranges::find_if(live_directories_, [&](const LiveDirectory& other) {
      return group.empty() || (needs_consistency(users.mode_of(item(other.index))) &&
                               shares_containers(users, other.index, group));
    });
    if (next == live_directories_.end()) break;
    LiveDirectory live = std::move(*next);
    live_directories_.erase(next);

    live.copy = co_await upload_first_pass(users, live);
    if (live.copy && live.mode == BackupMode::kInvalid)
      live.copy->warning =
          "the label panal.backup must be live, pause, stop or skip, so its files were read live";
    if (live.copy && needs_consistency(live.mode))
      group.push_back(std::move(live));
    else
      co_await finish(live.index, take_live_copy(live));
  }
  co_return group;
}

Task<Result<BackupCopy>> Uploader::upload_first_pass(const MountUsers& users, LiveDirectory& live) {
  const BackupItem& next = item(live.index);
  const auto check_type = [is_file = next.is_file](HostFiles& files,
                                                   const std::string& path) -> Result<std::string> {
    if (const auto info = files.stat(path); !info || !(is_file ? info->is_regular() : info->is_directory()))
      return fail(Code::kInvalid, path + (is_file ? " is not a regular file" : " is not a directory"));
    return files.real_path(path);
  };
  CO_TRY(std::string real, co_await engine_.restic.shares.access(UserPath(live.dir), check_type));
  if (!next.host_path().empty()) {
    const auto known = remembered_real_paths_.find(live.dir);
    const std::string remembered = known == remembered_real_paths_.end() ? "" : known->second;
    CO_TRY(real, co_await users.resolve_bind(engine_, live.dir, remembered));
  }
  live.dir = std::move(real);
  live.sqlite_flaw = co_await find_sqlite_flaw(engine_, next, live.dir);
  DirectoryUpload upload(engine_.restic, repository(live.index),
                         project_restore::list_backup_exclusions(engine_, live.dir));
  auto copy = co_await upload.add_live(live.dir, next.copy);
  co_await check_links(live.index, live.dir);
  live.mode = MountUsers(engine_.containers, request_.service_labels).mode_of(next);
  co_return copy;
}

// Returns null if the group's containers write to no cluster volume that is still to be uploaded.
ConsistentUpload::SnapshotUpload Uploader::snapshot_upload_for(const std::vector<LiveDirectory>& group) {
  const MountUsers users(engine_.containers, request_.service_labels);
  for (size_t index = 0; index < request_.transfers.size(); ++index)
    if (item(index).kind == BackupKind::kClusterVolume && !handled_.contains(index) &&
        shares_containers(users, index, group))
      return [this, index](std::function<Task<bool>()> accept) -> Task<void> {
        if (!handled_.contains(index)) co_await upload_cluster_volume(index, std::move(accept));
      };
  return nullptr;
}

}  // namespace panal
