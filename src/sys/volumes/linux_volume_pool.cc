#include "sys/volumes/linux_volume_pool.h"

#include <fcntl.h>

#include <cstdio>
#include <set>

#include "filetree/tree_scanner.h"
#include "filetree/volume_job.h"
#include "sys/volumes/size_limit.h"
#include "sys/volumes/snapshot_builder.h"
#include "sys/volumes/snapshot_usage.h"

namespace panal {

// The name of a volume's directory while it is created or removed.
static constexpr const char* kUnfinishedPrefix = ".unfinished-";
// A failure with less free space than this is blamed on the space.
static constexpr int64_t kNearlyFullBytes = 8 << 20;
static constexpr int64_t kBytesPerStatBlock = 512;

static Result<> check_file_name(const std::string& name) {
  if (name.empty() || name.starts_with('.') || name.contains('/') || name.contains('\0'))
    return fail(Code::kInvalid, "invalid name \"" + name + "\"");
  return {};
}

// Renames with the `flags` of renameat2(), and syncs the destination's directory.
static Result<> rename_path(const std::string& from, const std::string& to, unsigned flags = 0) {
  if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), flags) != 0)
    return fail(sys_error(errno, "rename", from));
  return sync_directory(to.substr(0, to.rfind('/')));
}

// Gives an internal error without a reason the reason kPoolFull if the pool is nearly full. It returns any
// other error unchanged.
Error LinuxVolumePool::explain_full_pool(Error error) const {
  if (error.code != Code::kInternal || error.reason ||
      file_system_space(file_system_.root()).free_bytes >= kNearlyFullBytes)
    return error;
  return with_reason(kPoolFull, wrap("the volume pool is full", std::move(error)));
}

// Removes the unfinished volumes and staged directories that an earlier daemon left behind. What cannot be
// removed only takes space, until the next daemon tries again.
void LinuxVolumePool::remove_leftovers() const {
  for (const auto& name : list_dir_or_empty(file_system_.root()))
    (void)remove_tree(name.starts_with(kUnfinishedPrefix) ? dir(name) : staged_path(name));
}

Task<Result<>> LinuxVolumePool::open() {
  CO_TRYV(co_await file_system_.open());
  if (has_removed_leftovers_) co_return Result<>{};
  // The first call removes the leftovers. Concurrent calls wait for it, and then find the flag set.
  const auto lock = co_await first_open_.lock(loop_);
  if (!has_removed_leftovers_ && exists(file_system_.root())) {
    const auto work = [this] {
      remove_leftovers();
      return true;
    };
    co_await blocking(loop_, work, Lane::kLong);
    co_await file_system_.destroy_if_empty();
  }
  has_removed_leftovers_ = true;
  co_return Result<>{};
}

// Also opens the pool, which may mount its image.
Task<Result<>> LinuxVolumePool::check_exists(std::string id) {
  CO_TRYV(check_file_name(id));
  CO_TRYV(co_await open());
  if (!exists(dir(id))) co_return fail(Code::kNotFound, "volume " + id + " is not in this node's pool");
  co_return Result<>{};
}

// Runs `work` on a thread, after the earlier calls for the volume.
Task<Result<>> LinuxVolumePool::change(std::string id, std::function<Result<>()> work) {
  const auto lock = co_await locks_[id].lock(loop_);
  CO_TRYV(co_await check_exists(id));
  if (auto done = co_await blocking(loop_, work, Lane::kLong); !done)
    co_return fail(explain_full_pool(done.error()));
  co_return Result<>{};
}

Task<Result<std::vector<std::string>>> LinuxVolumePool::list() {
  CO_TRYV(co_await open());
  co_return file_system_.list_volumes();
}

// Replaces whatever is at `path` with an empty directory that belongs to the containers' root user.
Result<> LinuxVolumePool::create_data_directory(const std::string& path) const {
  TRYV(remove_tree(path));
  TRYV(make_dirs(path, 0755));
  if (::chown(path.c_str(), ids_.root_uid(), ids_.root_gid()) != 0)
    return fail(sys_error(errno, "chown", path));
  // The projects of the data root's own file system belong to the administrator, until a limit is set.
  return file_system_.kind() == PoolStatus::Kind::kImage ? create_quota_project(path) : Result<>{};
}

Task<Result<>> LinuxVolumePool::create(std::string id) {
  CO_TRYV(check_file_name(id));
  CO_TRYV(co_await open());
  const auto lock = co_await locks_[id].lock(loop_);
  const auto work = [this, id]() -> Result<> {
    if (exists(dir(id))) return {};
    const std::string path = dir(kUnfinishedPrefix + id);
    TRYV(remove_tree(path));
    TRYV(make_dirs(path, 0701));  // The root of a user namespace must be able to reach the data.
    TRYV(create_data_directory(path + "/data"));
    TRYV(make_dirs(path + "/state"));
    TRYV(SnapshotStore(path).create_directories());
    TRYV(sync_directory(path));
    return rename_path(path, dir(id));
  };
  if (auto created = co_await file_system_.create(work); !created)
    co_return fail(explain_full_pool(created.error()));
  co_return Result<>{};
}

Task<Result<>> LinuxVolumePool::remove(std::string id) {
  CO_TRYV(check_file_name(id));
  CO_TRYV(co_await open());
  const auto lock = co_await locks_[id].lock(loop_);
  size_limits_.erase(id);
  const auto work = [this, id]() -> Result<> {
    const std::string path = dir(kUnfinishedPrefix + id);
    TRYV(remove_tree(path));
    if (exists(dir(id))) TRYV(rename_path(dir(id), path));
    return remove_tree(path);
  };
  CO_TRYV(co_await blocking(loop_, work, Lane::kLong));
  co_await file_system_.destroy_if_empty();
  co_return Result<>{};
}

Task<Result<VolumeUsage>> LinuxVolumePool::usage(std::string id) {
  CO_TRYV(co_await check_exists(id));
  const auto work = [path = data_path(id)]() -> Result<VolumeUsage> {
    const Fd root(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!root) return fail(sys_error(errno, "open", path));
    VolumeUsage usage;
    TRYV(scan_tree(root.get(), [&](FileEntry& entry, int dir, const std::string& name) -> Result<> {
      struct stat info{};
      if (entry.is_directory() || ::fstatat(dir, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) return {};
      // Each hard link counts for its share.
      usage.size_bytes +=
          info.st_blocks * kBytesPerStatBlock / std::max<int64_t>(1, static_cast<int64_t>(info.st_nlink));
      ++usage.file_count;
      return {};
    }));
    return usage;
  };
  co_return co_await blocking(loop_, work, Lane::kLong);
}

Task<Result<SnapshotUsage>> LinuxVolumePool::snapshot_usage(std::string id) {
  CO_TRYV(co_await check_exists(id));
  if (!status().supports_snapshots()) co_return SnapshotUsage{};
  const auto work = [&] { return measure_snapshots(SnapshotStore(dir(id)), data_path(id)); };
  co_return co_await blocking(loop_, work, Lane::kLong);
}

Result<> LinuxVolumePool::apply_size_limit(const std::string& id, int64_t bytes) const {
  const Result<> limited = limit_directory_size(data_path(id), bytes, state_path(id) + "/project.partial");
  if (limited || limited.error().code != Code::kUnsupported) return limited;
  const std::string remedy =
      file_system_.kind() == PoolStatus::Kind::kImage
          ? "its volume pool is mounted without project quotas; reboot the node, with a kernel that has "
            "CONFIG_XFS_QUOTA"
          : "its data root has no project quotas; put it on XFS that is mounted with prjquota";
  return fail(Code::kUnsupported, kSizeLimitUnsupported,
              "this node cannot limit the size of a volume: " + remedy);
}

Task<Result<>> LinuxVolumePool::set_size_limit(std::string id, int64_t bytes) {
  // A task's start must not wait for a snapshot only to set the same limit again.
  if (const auto known = size_limits_.find(id); known != size_limits_.end() && known->second == bytes)
    co_return Result<>{};
  size_limits_.erase(id);
  CO_TRYV(co_await change(id, [&] { return apply_size_limit(id, bytes); }));
  size_limits_[id] = bytes;
  co_return Result<>{};
}

Task<Result<std::string>> LinuxVolumePool::stage(std::string id) {
  CO_TRYV(co_await change(id, [&] { return create_data_directory(staged_path(id)); }));
  co_return staged_path(id);
}

Task<Result<>> LinuxVolumePool::commit_staged(std::string id) {
  const Result<> committed = co_await change(id, [&]() -> Result<> {
    TRYV(sync_file_system(staged_path(id)));
    // After the atomic exchange, the staged path holds the old data.
    TRYV(rename_path(staged_path(id), data_path(id), RENAME_EXCHANGE));
    (void)remove_tree(staged_path(id));  // The commit has succeeded, and the next stage() removes the rest.
    return {};
  });
  size_limits_.erase(id);
  co_return committed;
}

Task<Result<>> LinuxVolumePool::discard_staged(std::string id) {
  co_return co_await change(id, [&] { return remove_tree(staged_path(id)); });
}

Task<Result<SnapshotResult>> LinuxVolumePool::take_snapshot(std::string id, SnapshotOptions options) {
  std::vector<SnapshotRequest> requests{{std::move(id), std::move(options)}};
  CO_TRY(const auto results, co_await take_snapshots(std::move(requests)));
  co_return results.front();
}

Task<Result<std::vector<SnapshotResult>>> LinuxVolumePool::take_snapshots(
    std::vector<SnapshotRequest> requests) {
  std::set<std::string> ids;
  std::vector<Snapshotter::Volume> volumes;
  for (const auto& [id, options] : requests) {
    CO_TRYV(check_file_name(options.name));
    if (!options.previous.empty()) CO_TRYV(check_file_name(options.previous));
    if (!ids.insert(id).second) co_return fail(Code::kInvalid, "volume " + id + " is listed twice");
    volumes.push_back({SnapshotStore(dir(id)), data_path(id), options});
  }
  // The locks are taken in sorted order, so that two groups cannot wait for each other.
  std::vector<AsyncMutex::Guard> locks;
  for (const std::string& id : ids) {
    locks.push_back(co_await locks_[id].lock(loop_));
    CO_TRYV(co_await check_exists(id));
  }
  if (const PoolStatus pool = status(); !pool.supports_snapshots())
    co_return fail(Code::kUnsupported, kSnapshotsUnsupported,
                   "this node cannot take snapshots: " + pool.fallback_reason);
  auto taken = co_await snapshotter_.take(std::move(volumes));
  if (!taken) co_return fail(explain_full_pool(taken.error()));
  // A former replica's new snapshot has inherited the checksums. A failure only keeps some clones for longer.
  for (size_t index = 0; index < requests.size(); ++index) {
    const std::string& id = requests[index].id;
    const SnapshotStore store(dir(id));
    const auto work = [&] { return store.remove({kReceivedSnapshot}); };
    if ((*taken)[index].changed && !requests[index].options.defers_checksums &&
        store.open_manifest(kReceivedSnapshot) && !exists(replica_state_path(state_path(id))))
      (void)co_await blocking(loop_, work, Lane::kLong);
  }
  co_return taken;
}

Task<Result<>> LinuxVolumePool::record_checksums(std::string id) {
  CO_TRYV(co_await check_exists(id));
  if (!status().supports_snapshots()) co_return Result<>{};
  co_return co_await change(id, [&]() -> Result<> {
    const SnapshotStore store(dir(id));
    Result<> updated = update_received_snapshot(store, data_path(id));
    // The old snapshot holds what the primary has deleted, so it must not keep a full pool full.
    if (!updated && explain_full_pool(updated.error()).is(kPoolFull)) (void)store.remove({kReceivedSnapshot});
    return updated;
  });
}

Task<Result<>> LinuxVolumePool::repair(std::string id, RepairOptions options) {
  const auto lock = co_await locks_[id].lock(loop_);
  CO_TRYV(co_await check_exists(id));
  const auto repaired = co_await snapshotter_.repair(SnapshotStore(dir(id)), data_path(id),
                                                     repairs_path(state_path(id)), std::move(options));
  if (!repaired) co_return fail(explain_full_pool(wrap("repair the damaged files", repaired.error())));
  co_return Result<>{};
}

Task<Result<>> LinuxVolumePool::copy_snapshot(std::string id, std::string from, std::string to) {
  CO_TRYV(check_file_name(from));
  CO_TRYV(check_file_name(to));
  co_return co_await change(id, [&] { return SnapshotStore(dir(id)).copy(from, to); });
}

Task<Result<std::vector<std::string>>> LinuxVolumePool::list_snapshots(std::string id) {
  CO_TRYV(co_await check_exists(id));
  co_return SnapshotStore(dir(id)).list();
}

Task<Result<>> LinuxVolumePool::remove_snapshots(std::string id, std::vector<std::string> names) {
  for (const auto& name : names) CO_TRYV(check_file_name(name));
  co_return co_await change(id, [&] { return SnapshotStore(dir(id)).remove(names); });
}

}  // namespace panal
