#include "agent/volumes/trees.h"

#include <algorithm>

namespace panal {

// The clones are the staged directories of pool volumes with this prefix, which no volume's ID has.
static constexpr std::string_view kClonePrefix = "clone-";
static constexpr Duration kRestoredReplicaWait = 30s;

struct VolumeTrees::Source {
  Source(CopyPtr volume, std::string tree_name, WallTime synced_at)
      : copy(std::move(volume)), tree(std::move(tree_name)), time(synced_at), pin(copy->snapshots, tree) {}
  CopyPtr copy;
  std::string tree;
  WallTime time;
  SnapshotSet::Pin pin;
};

std::vector<ExportableVolume> VolumeTrees::list() const {
  std::vector<ExportableVolume> volumes;
  for (const auto& [id, copy] : context_.copies.all()) {
    const ClusterVolume& volume = copy->volume;
    if (volume.removal || volume.is_removed) continue;
    ExportableVolume entry{.name = volume.name,
                           .labels = volume.labels,
                           .options = volume.driver_options,
                           .time = copy->synced_at(),
                           .created = volume.meta.created,
                           .is_unlisted = copy->ownership != Ownership::kAssigned};
    if (copy->role() == VolumeRole::kReplica) {
      const DataVersion version = common_version(context_.copies, *copy);
      if (!version.is_promotable) continue;
      entry.time = version.time;
    } else if (copy->role() == VolumeRole::kPrimary || entry.is_unlisted) {
      entry.is_primary = true;
    } else {
      continue;
    }
    volumes.push_back(std::move(entry));
  }
  return volumes;
}

Task<Result<>> VolumeTrees::read(std::string name, ManifestVisitor visit_manifest, Reader reader) {
  CopyPtr copy = context_.copies.find_by_name(name);
  if (!copy || copy->role() != VolumeRole::kReplica) {
    CO_TRY(copy, co_await access_.find_primary(name));
  }
  if (copy->is_primary() && !snapshots_.check_supported()) {
    const std::string dir = context_.pool.data_path(copy->id());
    co_await reader(std::vector(1, ExportedVolume{name, dir, dir, context_.loop.wall_now()}));
    co_return Result<>{};
  }

  const auto lock = co_await clones_mutex_.lock(context_.loop);
  co_await remove_clones();
  const auto clones = co_await clone(copy, std::move(visit_manifest));
  if (clones) co_await reader(*clones);
  co_await remove_clones();
  CO_TRYV(clones);
  co_return Result<>{};
}

Task<Result<>> VolumeTrees::pin_group(CopyPtr copy, std::list<Source>& sources) {
  const auto pin = [this, &sources](Group group) -> Task<Result<>> {
    for (const CopyPtr& member : group) {
      sources.emplace_back(member, member->snapshots.find(member->version().snapshot), member->synced_at());
      // Only an offer tells the replicas of an idle volume that they are still current. Without it, they
      // would seem older than this export once the primary is gone.
      for (const auto& [node_id, link] : member->primary.links) link->request();
      context_.copies.notify(*member);
    }
    co_return Result<>{};
  };
  co_return co_await snapshots_.take(copy, {.members = Members::kAll, .then = pin});
}

Task<Result<>> VolumeTrees::pin_replica(CopyPtr copy, std::list<Source>& sources) {
  const auto lock = co_await copy->mutex.lock(context_.loop);
  const DataVersion version = common_version(context_.copies, *copy);
  if (copy->role() != VolumeRole::kReplica || !version.is_promotable)
    co_return fail(Code::kConflict, "the replica of volume " + copy->volume.name + " is not complete");
  sources.emplace_back(copy, tree_name(version.snapshot), version.time);
  co_return co_await snapshots_.keep_received(copy, sources.back().tree);
}

// The clones share their blocks with the snapshots, and stay valid if the volumes move away.
Task<Result<std::vector<ExportedVolume>>> VolumeTrees::clone(CopyPtr copy, ManifestVisitor visit_manifest) {
  std::list<Source> sources;
  CO_TRYV(co_await (copy->is_primary() ? pin_group(copy, sources) : pin_replica(copy, sources)));
  VolumePool& pool = context_.pool;
  std::vector<ExportedVolume> clones;
  for (const Source& source : sources) {
    const std::string& id = source.copy->id();
    const std::string clone_id = std::string(kClonePrefix) + id;
    CO_TRYV(co_await pool.create(clone_id));
    CO_TRY(std::string dir, co_await pool.stage(clone_id));
    CO_TRYV(co_await context_.streams.copy_tree(clone_id, pool.snapshot_tree(id, source.tree), dir,
                                                VolumeStreams::Destination::kStaged, source.copy->term));
    CO_TRYV(
        co_await visit_manifest(source.copy->volume.name, pool.snapshot_tree(id, source.tree).manifest_path));
    clones.push_back({source.copy->volume.name, std::move(dir), pool.data_path(id), source.time});
  }
  co_return clones;
}

// Failures are ignored, because the next export tries again.
Task<void> VolumeTrees::remove_clones() {
  const auto ids = (co_await context_.pool.list()).value_or(std::vector<std::string>());
  for (const std::string& id : ids)
    if (id.starts_with(kClonePrefix)) (void)co_await context_.pool.remove(id);
}

Task<Result<std::string>> VolumeTrees::replace(std::vector<ExportableVolume> volumes, int64_t size_bytes,
                                               Writer writer) {
  Group targets;
  for (const ExportableVolume& volume : volumes) {
    CO_TRYV(co_await access_.ensure(volume.name, volume.labels, volume.options));
    CO_TRY(CopyPtr copy, co_await access_.find_primary(volume.name));
    targets.push_back(std::move(copy));
  }
  std::ranges::sort(targets, {}, &VolumeCopy::id);
  bool is_unused = false;
  const auto fill = [&](CopyPtr copy, std::string dir) -> Task<Result<>> {
    if (copy == targets.front()) CO_TRYV(co_await context_.pool.reserve(size_bytes));
    CO_TRYV(co_await writer(copy->volume.name, std::move(dir)));
    CO_TRY(const VolumeUsage usage, co_await context_.pool.usage(copy->id()));
    is_unused = usage.file_count == 0 && context_.host.users(copy->id()).empty();
    co_return Result<>{};
  };
  CO_TRY(std::string saved_as, co_await restores_.restore(targets, fill));
  if (is_unused && targets.size() == 1)
    co_await discard_saved_data(targets.front(), std::exchange(saved_as, {}));

  // Until a replica has the new data, a failover would undo the restore. The status shows a failed replica.
  for (const CopyPtr& copy : targets) {
    const auto links = copy->primary.links;
    for (const auto& [node_id, link] : links)
      (void)co_await sender_.wait_for_attempt(copy, link, link->requested, kRestoredReplicaWait);
  }
  co_return saved_as;
}

std::string VolumeTrees::find_replaced_data(const std::string& name, WallTime since) const {
  const CopyPtr copy = context_.copies.find_by_name(name);
  const KeptSnapshot* first = nullptr;
  if (copy)
    for (const KeptSnapshot& kept : copy->record.named)
      if (kept.name.starts_with("before-restore-") && kept.time >= since &&
          (!first || kept.time < first->time))
        first = &kept;
  return first ? first->name : "";
}

bool VolumeTrees::has_snapshot(const std::string& name, const std::string& snapshot) const {
  const CopyPtr copy = context_.copies.find_by_name(name);
  return copy && std::ranges::count(copy->record.named, snapshot, &KeptSnapshot::name) > 0;
}

Task<Result<std::string>> VolumeTrees::revert(std::string name, std::string snapshot, std::string dir) {
  CO_TRY(const CopyPtr primary, co_await access_.find_primary(std::move(name)));
  const auto fill = [&](CopyPtr copy, std::string staged) -> Task<Result<>> {
    constexpr auto kStaged = VolumeStreams::Destination::kStaged;
    if (snapshot.empty() && dir.empty()) co_return Result<>{};
    if (snapshot.empty())
      co_return co_await context_.streams.copy_tree(copy->id(), VolumeTree{{}, {}, dir}, staged, kStaged,
                                                    copy->term);
    const auto kept = std::ranges::find(copy->record.named, snapshot, &KeptSnapshot::name);
    if (kept == copy->record.named.end())
      co_return fail(Code::kNotFound, "the snapshot " + snapshot + " was removed");
    const std::string tree = tree_name(*kept);
    const SnapshotSet::Pin pin(copy->snapshots, tree);
    co_return co_await context_.streams.copy_tree(copy->id(), context_.pool.snapshot_tree(copy->id(), tree),
                                                  staged, kStaged, copy->term);
  };
  co_return co_await restores_.restore({primary}, fill);
}

Task<Result<>> VolumeTrees::write(std::string name, Writer writer) {
  CO_TRY(const CopyPtr copy, co_await access_.find_primary(name));
  CO_TRYV(check_not_busy(*copy));
  CO_TRYV(co_await writer(std::move(name), context_.pool.data_path(copy->id())));
  // Without a container, nothing else would send the files to the replicas.
  if (has_snapshots()) co_return co_await snapshots_.take(copy, {});
  co_return Result<>{};
}

// Failures are ignored, because they leave only an empty snapshot or volume.
Task<void> VolumeTrees::discard_saved_data(CopyPtr copy, std::string name) {
  if (snapshots_.check_supported()) {
    (void)co_await snapshots_.remove_named(copy, std::vector(1, name));
    co_return;
  }
  const LocalVolumeLock lock{name, copy->id()};
  (void)co_await context_.host.remove_local(lock);
  context_.host.unlock_local(lock);
}

}  // namespace panal
