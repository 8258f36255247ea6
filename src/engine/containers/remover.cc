#include "engine/containers/remover.h"

#include <algorithm>

#include "base/log.h"
#include "engine/containers/container_namespaces.h"

namespace panal {

// With this many deletions in the background, a further removal waits until its files are deleted. That slows
// down clients that remove containers faster than the disk can follow.
static constexpr size_t kMaxBackgroundDeletions = 8;
// This many removals may hold their small files open, which covers a large Compose project or service. Each
// holds at most 32 descriptors, and the kernel's default hard limit is 4,096.
static constexpr size_t kMaxHoldingRemovals = 64;

Task<Result<>> ContainerRemover::remove(LivePtr live, lifecycle::Leftovers leftovers) {
  const Container& c = live->record;
  if (deps_.before_removal) co_await deps_.before_removal(live);
  // The size 0 removes the quota of --storage-opt. A failure is ignored, because a quota that remains limits
  // nothing once the directory is gone.
  if (!c.host.storage_opt.empty()) (void)host_.settings.set_quota(host_.paths.rootfs(c), 0);

  // Only --rm gets here straight from a clean teardown, and then no client waits for the result.
  const bool in_background =
      leftovers == lifecycle::Leftovers::kFilesOnly && deleting_.size() < kMaxBackgroundDeletions;
  if (!in_background) CO_TRYV(co_await remove_files_for_client(c.id));
  host_.runtime.clear_exit(c.id);
  // Anonymous volumes that stay must lose their owner, or the next daemon would remove them as orphans.
  if (!c.remove_volumes)
    for (const auto& mount : c.mounts)
      if (mount.type == "volume") CO_TRYV(deps_.volumes.detach_from_container(mount.name));
  CO_TRYV(deps_.records.erase(live));
  if (in_background) scope_.spawn(remove_files_in_background(c.id));
  deps_.execs.forget_all(*live);
  co_return Result<>{};
}

Task<void> ContainerRemover::remove_anonymous_volumes(const Container& c) {
  const auto is_removable = [this](const auto& mount) {
    if (mount.type != "volume") return false;
    const auto volume = deps_.volumes.find(mount.name);
    return volume && (*volume)->anonymous && deps_.records.containers_using_volume(mount.name).empty();
  };
  if (std::ranges::none_of(c.mounts, is_removable)) co_return;
  // Otherwise a power loss could bring the container back without its volumes. The removal continues after a
  // failure, because it may be what frees a full disk.
  (void)co_await deps_.records.wait_for_sync(deps_.records.begin_sync());
  for (const auto& mount : c.mounts)
    if (is_removable(mount))
      // If this fails, the daemon removes the orphaned volume at its next start.
      (void)co_await deps_.volumes.remove(mount.name, /*force=*/true);
}

// Unmounts the root file system and deletes the container's directory. It is safe to continue after the first
// step fails, because remove_tree() fails at a mount point instead of entering it.
Task<Result<>> ContainerRemover::remove_files(std::string id) {
  const std::string dir = host_.paths.dir(id);
  if (auto removed = co_await host_.layers.remove_rootfs(dir + "/rootfs"); !removed)
    log::warn("failed to remove a root file system",
              {{"directory", dir}, {"error", removed.error().message}});
  const auto work = [this, &dir] { return host_.files.remove_tree(dir); };
  co_return co_await blocking(host_.loop, work, Lane::kLong);
}

// Like remove_files(), but returns sooner, because a client is waiting: once every file is gone and the large
// ones are freed. Freeing the two dozen blocks of a container's own directories and small files can take
// longer than all the rest, and follows in the background.
Task<Result<>> ContainerRemover::remove_files_for_client(std::string id) {
  if (holding_count_ >= kMaxHoldingRemovals) co_return co_await remove_files(std::move(id));
  ++holding_count_;
  // While the small files are held open, deleting them removes only their names and frees no blocks.
  const auto hold = [this, dir = host_.paths.dir(id)] { return host_.files.hold_small_files(dir); };
  auto held = co_await blocking(host_.loop, hold);
  const auto removed = co_await remove_files(std::move(id));
  scope_.spawn(release_in_background(std::move(held)));
  co_return removed;
}

// Closes the files that remove_files_for_client() has held open, on the thread pool, which frees their
// blocks.
Task<void> ContainerRemover::release_in_background(std::shared_ptr<void> held) {
  const auto release = [&held] {
    held.reset();
    return true;
  };
  co_await blocking(host_.loop, release, Lane::kLong);
  --holding_count_;
}

Task<void> ContainerRemover::remove_files_in_background(std::string id) {
  deleting_.insert(id);
  if (auto removed = co_await remove_files(id); !removed)
    log::warn("failed to delete the files of a removed container; the next daemon start retries",
              {{"error", removed.error().message}});
  deleting_.erase(id);
}

// Whatever cannot be removed now is tried again by the next daemon.
Task<void> ContainerRemover::remove_orphans() {
  co_await remove_orphaned_volumes();
  deps_.execs.remove_orphans();
  for (const auto& id : host_.files.list_dir_or_empty(host_.settings.mapped_roots_dir))
    if (const LivePtr live = deps_.records.get(id); !live || !lifecycle::holds_resources(live->state()))
      remove_mapped_root(host_, id);
  for (const auto& id : host_.files.list_dir_or_empty(host_.settings.containers_dir)) {
    const bool in_use =
        deps_.records.get(id) || deleting_.contains(id) || deps_.conmon_pool.has_idle_conmon(id);
    // Only a name with the length of a container ID can be a container's directory.
    if (id.size() == 64 && !in_use) (void)co_await remove_files(id);
  }
  co_await deps_.images.collect_garbage();
}

// Removes the anonymous volumes whose owning container has no record, unless another container uses them, and
// the leftovers of interrupted volume operations.
Task<void> ContainerRemover::remove_orphaned_volumes() {
  // They are listed before the first suspension, after which a creation may have volumes but no record yet.
  std::vector<std::string> orphans;
  for (const auto& [name, volume] : deps_.volumes.all())
    if (!volume.owner_container.empty() && !deps_.records.get(volume.owner_container) &&
        deps_.records.containers_using_volume(name).empty())
      orphans.push_back(name);
  co_await deps_.volumes.remove_orphans();
  for (const auto& name : orphans) (void)co_await deps_.volumes.remove(name, /*force=*/true);
}

}  // namespace panal
