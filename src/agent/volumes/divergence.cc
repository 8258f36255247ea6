#include "agent/volumes/divergence.h"

#include <algorithm>

#include "agent/volumes/decisions.h"
#include "agent/volumes/lineage.h"
#include "agent/volumes/operations.h"
#include "agent/volumes/receiver.h"
#include "agent/volumes/retention.h"
#include "base/log.h"

namespace panal {

// The snapshot that only serves to compare a former primary's data with its latest snapshot.
static constexpr const char* kComparisonTree = "comparison";

static void end_primary_role(CopyRecord& record) {
  // The snapshot IDs of a standalone copy mean nothing to a swarm, so its named snapshots are dropped.
  if (record.was_standalone) record.named.clear();
  record.primary_epoch = 0;
  record.sealed_by_move = 0;
  record.was_standalone = false;
  record.damage.clear();
}

// Returns the newest snapshot of a former primary from which the new primary's data descends, so that the
// copy can be promoted at once. It is not promotable if there is none.
static DataVersion newest_shared_version(const VolumeCopy& copy) {
  const DataVersion& latest = copy.record.version;
  SnapshotId newest;
  for (const SnapshotId& id : copy.snapshots.unnamed())
    if (id <= latest.snapshot && descends_from(copy.volume, id)) newest = id;
  if (!newest.is_set()) return {};
  if (newest == latest.snapshot) return latest;
  // The record has the time of only the latest snapshot. That of an older one is known if an epoch began at
  // it.
  const auto start = std::ranges::find(copy.volume.history, newest, &EpochStart::base);
  return start == copy.volume.history.end() ? DataVersion{}
                                            : earlier_version(latest, newest, start->data_time);
}

Task<Result<>> VolumeDivergence::demote(CopyPtr copy) {
  CO_TRY(const bool has_diverged, co_await has_unsent_writes(copy));
  if (!has_diverged) co_return co_await context_.copies.update(copy, end_primary_role);

  // A standalone copy shares no snapshot with the swarm, and a retired one is about to be deleted.
  const bool is_foreign = copy->record.was_standalone;
  const DataVersion shared =
      is_foreign || copy->role() == VolumeRole::kRetired ? DataVersion{} : newest_shared_version(*copy);
  const SnapshotSet::Pin pin(copy->snapshots, tree_name(shared.snapshot));
  CO_TRYV(co_await save_diverged(
      copy, [&](const SnapshotId& id) { return !is_foreign && descends_from(copy->volume, id); }));
  // Without the rollback, the copy has no version until the new primary has sent one. A restore that waits
  // for its client may hold the staging directory indefinitely.
  if (!shared.is_promotable || copy->staging_mutex.locked()) co_return Result<>{};
  if (const auto rolled_back = co_await roll_back(copy, shared); !rolled_back)
    log::warn("failed to return a former primary to its last replicated snapshot",
              {{"volume", copy->volume.name}, {"error", rolled_back.error().message}});
  co_return Result<>{};
}

Task<Result<>> VolumeDivergence::reset_replica(CopyPtr copy) {
  return save_diverged(copy, [copy](const SnapshotId& id) { return descends_from(copy->volume, id); });
}

Task<Result<>> VolumeDivergence::save_unless_contained(CopyPtr copy, DataVersion primary) {
  const DataVersion own = copy->version();
  if (!own.is_promotable || is_ancestor(own, primary)) co_return Result<>{};
  co_return co_await save_diverged(
      copy, [&](const SnapshotId& id) { return is_ancestor(earlier_version(own, id, {}), primary); });
}

// Returns true unless the former primary's data provably equals a snapshot from which the new primary's data
// descends.
Task<Result<bool>> VolumeDivergence::has_unsent_writes(CopyPtr copy) {
  const CopyRecord& record = copy->record;
  // Without a data directory, there is nothing to lose.
  if (!copy->has_directory) co_return false;
  // A verification has kept both sides, and the new primary is about to overwrite this one.
  if (!record.damage.empty()) co_return true;
  if (record.was_standalone || !record.version.is_promotable ||
      !descends_from(copy->volume, record.version.snapshot))
    co_return true;
  // A copy is sealed once it has taken the final snapshot of a move, and nothing has written to it since.
  if (record.sealed_by_move != 0) co_return false;

  // The live data is compared with the latest snapshot by taking another one. If the latest snapshot's tree
  // is gone, no comparison is possible.
  SnapshotOptions options;
  options.name = kComparisonTree;
  options.previous = copy->snapshots.find(record.version.snapshot);
  if (options.previous.empty()) co_return true;
  // An interrupted attempt may have left this snapshot behind.
  const std::vector<std::string> comparison = {kComparisonTree};
  CO_TRYV(co_await context_.pool.remove_snapshots(copy->id(), comparison));
  CO_TRY(const SnapshotResult result, co_await context_.pool.take_snapshot(copy->id(), options));
  if (result.changed) copy->snapshots.add(kComparisonTree);
  co_return result.changed;
}

Task<Result<>> VolumeDivergence::export_tree(CopyPtr copy, VolumeTree tree, std::string local_name,
                                             Labels labels) {
  const LocalVolumeLock lock{std::move(local_name), copy->id()};
  const auto dir = co_await context_.host.create_local(lock, std::move(labels));
  if (!dir) {
    context_.host.unlock_local(lock);
    co_return fail(dir.error());
  }
  auto copied = co_await context_.streams.copy_tree(copy->id(), std::move(tree), *dir,
                                                    VolumeStreams::Destination::kOutsidePool, copy->term);
  if (!copied) (void)co_await context_.host.remove_local(lock);  // the original still has everything
  context_.host.unlock_local(lock);
  co_return copied;
}

// Saves the data, and the snapshots that a user has named and the primary may lack. Afterwards the copy has
// neither a version nor a primary epoch.
Task<Result<>> VolumeDivergence::save_diverged(CopyPtr copy, IsShared is_shared) {
  const std::vector<KeptSnapshot> named = copy->record.named;
  for (const KeptSnapshot& snapshot : named) {
    const std::string tree = tree_name(snapshot);
    if (!snapshot.rule.empty() || is_shared(snapshot.id) || !copy->snapshots.contains(tree)) continue;
    CO_TRYV(co_await save_tree(copy, context_.pool.snapshot_tree(copy->id(), tree), "-" + snapshot.name,
                               [&](CopyRecord& record) { std::erase(record.named, snapshot); }));
  }
  CO_TRYV(co_await save_tree(copy, context_.pool.live_tree(copy->id()), "", [&](CopyRecord& record) {
    std::erase_if(record.named, [&](const KeptSnapshot& snapshot) { return !is_shared(snapshot.id); });
    end_primary_role(record);
    record.version = {};
    record.fallback = {};
  }));
  CO_TRYV(co_await forget_received(context_, copy));
  // The primary may use the IDs of these snapshots for other data.
  co_await snapshots_.prune(copy);
  co_return Result<>{};
}

// Copies the tree to a new `local` volume named "NAME-diverged-TIME" with the suffix. `forget` edits the
// record together with the result.
Task<Result<>> VolumeDivergence::save_tree(CopyPtr copy, VolumeTree tree, std::string suffix,
                                           VolumeCopies::Edit forget) {
  const std::string volume_name = copy->volume.name;
  // The name is stored before the export begins, so that a retry after a crash reuses it.
  std::string name = copy->record.saving_to;
  if (name.empty()) {
    const auto is_taken = [&](const std::string& candidate) {
      return context_.host.has_other_volume(candidate) ||
             std::ranges::count(copy->volume.diverged, candidate, &DivergedVolume::name) > 0;
    };
    name =
        unused_name(volume_name + "-diverged-" + minute_stamp(context_.loop.wall_now()) + suffix, is_taken);
    CO_TRYV(co_await context_.copies.update(copy, [&](CopyRecord& record) { record.saving_to = name; }));
  } else {
    // An interrupted attempt may have left an incomplete local volume.
    CO_TRYV(co_await context_.host.remove_local(diverged_lock(*copy)));
  }

  const Labels labels = {{kDivergedFromLabel, volume_name}};
  if (const auto exported = co_await export_tree(copy, std::move(tree), name, labels); !exported)
    co_return fail(wrap("save diverged data as " + name, exported.error()));
  CO_TRYV(co_await context_.copies.update(copy, [&](CopyRecord& record) {
    forget(record);
    record.saving_to.clear();
    record.diverged.push_back(name);
  }));
  log::warn("saved writes that the primary lacks", {{"volume", volume_name}, {"local_volume", name}});
  context_.host.emit_event(volume_name, "diverged", {{"saved-as", name}});
  co_return Result<>{};
}

Task<Result<>> VolumeDivergence::roll_back(CopyPtr copy, DataVersion version) {
  const std::string& id = copy->id();
  const auto lock = co_await copy->staging_mutex.lock(context_.loop);
  const VolumeTree tree = context_.pool.snapshot_tree(id, tree_name(version.snapshot));
  CO_TRY(const std::string dir, co_await context_.pool.stage(id));
  if (auto copied =
          co_await context_.streams.copy_tree(id, tree, dir, VolumeStreams::Destination::kStaged, copy->term);
      !copied) {
    (void)co_await context_.pool.discard_staged(id);  // the next stage() discards it otherwise
    co_return copied;
  }
  // After a crash between these steps, the files have no version.
  CO_TRYV(co_await context_.copies.update(copy, [](CopyRecord& record) { record.version = {}; }));
  CO_TRYV(co_await forget_received(context_, copy));
  CO_TRYV(co_await context_.pool.commit_staged(id));
  co_return co_await context_.copies.update(copy, [&](CopyRecord& record) { record.version = version; });
}

}  // namespace panal
