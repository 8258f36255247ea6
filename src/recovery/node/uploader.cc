#include "recovery/node/uploader.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/log.h"
#include "engine/images/save.h"
#include "io/event.h"
#include "recovery/node/directory_upload.h"
#include "recovery/node/suspension.h"

namespace panal {

Repository Uploader::repository(size_t index, Cancel cancel) const {
  return {engine_.restic, request_.access(request_.transfers[index]), std::move(cancel)};
}

Task<void> Uploader::run() {
  std::vector<std::string> repositories;
  for (size_t index = 0; index < request_.transfers.size() && !cancel_->is_cancelled(); ++index) {
    const BackupItem& next = item(index);
    repositories.push_back(next.repository);
    if (handled_.contains(index)) continue;
    if (next.kind == BackupKind::kClusterVolume) {
      co_await upload_cluster_volume(index);
    } else if (next.kind == BackupKind::kImage) {
      co_await finish(index, co_await upload_image(index));
    } else if (next.kind == BackupKind::kBind) {
      live_directories_.push_back({index, next.name});
    } else if (const auto volume = engine_.volumes.find(next.name)) {
      live_directories_.push_back({index, (*volume)->mountpoint});
    } else {
      co_await finish(index, fail(volume.error()));
    }
  }
  while (!live_directories_.empty() && !cancel_->is_cancelled()) {
    const MountUsers users(engine_.containers, request_.service_labels);
    co_await upload_live_directories(users, take_shared_directories(users));
  }
  if (!cancel_->is_cancelled()) co_await remove_other_caches(engine_.restic, std::move(repositories));
}

Task<void> Uploader::finish(size_t index, Result<BackupCopy> copy) {
  handled_.insert(index);
  NodeReply reply{.index = index,
                  .copy = copy.value_or(BackupCopy{}),
                  .error = copy ? "" : copy.error().message,
                  .is_target_full = !copy && copy.error().is(kTargetFull)};
  if (!co_await send_reply_(std::move(reply))) cancel_->cancel();
}

std::optional<size_t> Uploader::find_cluster_volume(const std::string& name) const {
  for (size_t index = 0; index < request_.transfers.size(); ++index)
    if (item(index).kind == BackupKind::kClusterVolume && item(index).name == name) return index;
  return std::nullopt;
}

// Also uploads the other volumes of its group, from the same instant.
Task<void> Uploader::upload_cluster_volume(size_t index) {
  const auto keep_manifest = [this](std::string volume, std::string path) -> Task<Result<>> {
    const auto member = find_cluster_volume(volume);
    if (!member) co_return Result<>{};
    DirectoryUpload upload(engine_.restic, repository(*member, cancel_));
    co_return co_await upload.keep_manifest(std::move(path));
  };
  const auto upload_group = [this](std::vector<ExportedVolume> group) -> Task<void> {
    for (const ExportedVolume& volume : group) {
      const auto member = find_cluster_volume(volume.name);
      if (!member || !handled_.insert(*member).second) continue;
      if (volume.dir == volume.live_dir) {
        live_directories_.push_back({*member, volume.dir});
        continue;
      }
      DirectoryUpload upload(engine_.restic, repository(*member, cancel_));
      auto copy = co_await upload.add_clone(volume.dir, item(*member).copy);
      if (copy) copy->time = volume.time;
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
  Repository target = repository(index, cancel_);
  CO_TRYV(co_await target.list());
  CO_TRY(BackupCopy copy, co_await target.add_stream("image.tar", save));
  copy.time = engine_.restic.loop.wall_now();
  co_return copy;
}

// Returns the next directory, and those that are connected to it by containers. They need one pause.
std::vector<Uploader::LiveDirectory> Uploader::take_shared_directories(const MountUsers& users) {
  std::vector<LiveDirectory> group;
  std::set<LivePtr> containers;
  const auto is_connected = [&](const LiveDirectory& other) {
    return std::ranges::any_of(users.of(item(other.index)),
                               [&](const LivePtr& user) { return containers.contains(user); });
  };
  for (auto next = live_directories_.begin(); next != live_directories_.end();
       next = std::ranges::find_if(live_directories_, is_connected)) {
    for (const LivePtr& user : users.of(item(next->index)))
      if (is_up(user->record.state.phase)) containers.insert(user);
    group.push_back(std::move(*next));
    live_directories_.erase(next);
  }
  return group;
}

// The containers keep running during the first pass. If a label suspends them, a second pass adds only what
// has changed meanwhile.
Task<void> Uploader::upload_live_directories(const MountUsers& users, std::vector<LiveDirectory> group) {
  for (LiveDirectory& live : group) live.copy = co_await upload_first_pass(users, live);

  std::vector<LiveDirectory*> second_pass;
  Duration limit = Duration::max();
  for (LiveDirectory& live : group) {
    if (!live.copy) continue;
    const BackupMode mode = users.mode_of(item(live.index));
    if (mode == BackupMode::kInvalid)
      live.copy->warning =
          "the label panal.backup must be live, pause, stop or skip, so its files were read live";
    if (mode < BackupMode::kPause) continue;
    if (const auto own_limit = users.max_pause_of(item(live.index))) {
      limit = std::min(limit, *own_limit);
      second_pass.push_back(&live);
    } else {
      live.copy = fail(own_limit.error());
    }
  }
  if (cancel_->is_cancelled()) co_return;
  co_await (second_pass.empty() ? resume_containers(engine_)
                                : upload_while_suspended(users, std::move(second_pass), limit));
  for (LiveDirectory& live : group) co_await finish(live.index, std::move(live.copy));
}

Task<Result<BackupCopy>> Uploader::upload_first_pass(const MountUsers& users, LiveDirectory& live) {
  HostFiles& files = engine_.restic.files;
  const auto resolve = [&]() -> Result<std::string> {
    if (!files.is_directory(live.dir)) return fail(Code::kInvalid, live.dir + " is not a directory");
    return item(live.index).kind == BackupKind::kBind ? users.resolve_bind(engine_, live.dir)
                                                      : files.real_path(live.dir);
  };
  CO_TRY(live.dir, co_await blocking(engine_.restic.loop, resolve, Lane::kRemote));
  DirectoryUpload upload(engine_.restic, repository(live.index, cancel_));
  co_return co_await upload.add_live(live.dir, item(live.index).copy);
}

Task<void> Uploader::upload_while_suspended(const MountUsers& users, std::vector<LiveDirectory*> group,
                                            Duration limit) {
  for (LiveDirectory* live : group) {
    const BackupItem& next = item(live->index);
    if (auto suspended = co_await suspend_containers(engine_, users.of(next), users.mode_of(next));
        !suspended)
      live->copy = fail(suspended.error());
  }

  // The containers do not wait for the pass to end, because a hanging disk can delay even a killed process.
  const auto pause = std::make_shared<CancelToken>();
  const auto end_pause = [&]() -> Task<void> {
    if (co_await sleep_unless_cancelled(engine_.restic.loop, limit, *pause))
      log::warn("the pause for a backup has reached its limit",
                {{"item", item(group.front()->index).description()}});
    pause->cancel();
    co_await resume_containers(engine_);
  };
  Scope scope;
  scope.spawn(end_pause());
  cancel_->on_cancel(&scope, [pause] { pause->cancel(); });
  for (LiveDirectory* live : group) {
    if (!live->copy || pause->is_cancelled()) continue;
    DirectoryUpload upload(engine_.restic, repository(live->index, pause));
    live->copy = co_await upload.add_live_pass(live->dir, *live->copy);
  }
  // All of them keep their previous copies, which are from one instant.
  if (pause->is_cancelled())
    for (LiveDirectory* live : group)
      live->copy =
          fail(Code::kTimeout, fmt::format("its containers were resumed after {}, before the upload had "
                                           "ended: check the target, or allow more time with the label {}",
                                           format_go_duration(limit), kBackupMaxPauseLabel));
  cancel_->remove_callback(&scope);
  pause->cancel();
  co_await scope.join();
}

}  // namespace panal
