#include "recovery/node/uploader.h"

#include <algorithm>

#include "engine/images/save.h"
#include "recovery/node/suspension.h"

namespace panal {

Repository Uploader::repository(size_t index) const {
  return {engine_.restic, request_.access(request_.transfers[index]), cancel_};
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
  NodeReply reply{
      .index = index, .copy = copy.value_or(BackupCopy{}), .error = copy ? "" : copy.error().message};
  if (!co_await send_reply_(std::move(reply))) cancel_->cancel();
}

Task<Result<BackupCopy>> Uploader::upload_directory(size_t index, ExportedVolume source,
                                                    WallTime previous_time) {
  Repository target = repository(index);
  CO_TRYV(co_await target.create_if_missing());
  const bool trusts_times =
      previous_time != WallTime{} && previous_time <= source.time &&
      !(co_await engine_.restic.host.scan(source.live_dir, previous_time)).has_backdated_file;
  CO_TRY(BackupCopy copy,
         co_await target.add_directory(
             source.dir, trusts_times ? Repository::Reading::kChanged : Repository::Reading::kAll));
  copy.time = source.time;
  co_return copy;
}

// Also uploads the other volumes of its group, from the same instant.
Task<void> Uploader::upload_cluster_volume(size_t index) {
  const auto upload_group = [this](std::vector<ExportedVolume> group) -> Task<void> {
    for (ExportedVolume& volume : group) {
      const auto transfer = std::ranges::find_if(request_.transfers, [&volume](const Transfer& other) {
        return other.item.kind == BackupKind::kClusterVolume && other.item.name == volume.name;
      });
      const auto member = static_cast<size_t>(transfer - request_.transfers.begin());
      if (transfer == request_.transfers.end() || !handled_.insert(member).second) continue;
      if (volume.dir == volume.live_dir)
        live_directories_.push_back({member, volume.dir});
      else
        co_await finish(member, co_await upload_directory(member, volume, transfer->item.copy.time));
    }
  };
  const auto read = co_await engine_.trees.read(item(index).name, upload_group);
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
  Loop& loop = engine_.restic.loop;
  const auto upload = [&](const LiveDirectory& live, WallTime previous_time) {
    return upload_directory(live.index, {item(live.index).name, live.dir, live.dir, loop.wall_now()},
                            previous_time);
  };
  const auto mode_of = [&](const LiveDirectory& live) { return users.mode_of(item(live.index)); };
  for (LiveDirectory& live : group) {
    const auto is_directory = [&] { return engine_.restic.files.is_directory(live.dir); };
    if (co_await blocking(loop, is_directory, Lane::kRemote))
      live.copy = co_await upload(live, item(live.index).copy.time);
    else
      live.copy = fail(Code::kInvalid, live.dir + " is not a directory");
  }

  const auto needs_second_pass = [&](const LiveDirectory& live) {
    return live.copy && mode_of(live) >= BackupMode::kPause;
  };
  for (LiveDirectory& live : group) {
    if (!needs_second_pass(live)) continue;
    if (auto suspended = co_await suspend_containers(engine_, users.of(item(live.index)), mode_of(live));
        !suspended)
      live.copy = fail(suspended.error());
  }
  for (LiveDirectory& live : group) {
    if (needs_second_pass(live)) live.copy = co_await upload(live, live.copy->time);
    if (!live.copy) continue;
    if (mode_of(live) == BackupMode::kInvalid)
      live.copy->warning =
          "the label panal.backup must be live, pause, stop or skip, so its files were read live";
    else if ((co_await engine_.restic.host.scan(live.dir, live.copy->time)).has_any)
      live.copy->warning = "its files changed while they were read, so a database in it may not start";
  }
  co_await resume_containers(engine_);
  for (LiveDirectory& live : group) co_await finish(live.index, std::move(live.copy));
}

}  // namespace panal
