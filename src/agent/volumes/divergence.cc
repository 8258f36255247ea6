#include "agent/volumes/divergence.h"

#include <algorithm>

#include "agent/volumes/decisions.h"
#include "agent/volumes/diverged_label.h"
#include "agent/volumes/received_version.h"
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
}

Task<Result<>> VolumeDivergence::demote(CopyPtr copy) {
  CO_TRY(const bool has_diverged, co_await has_unsent_writes(copy));
  if (!has_diverged) co_return co_await context_.copies.update(copy, end_primary_role);

  const DataVersion latest = copy->record.version;
  // A standalone copy shares no snapshot with the swarm, and a retired one is about to be deleted.
  const bool can_roll_back = !copy->record.was_standalone && copy->role() != VolumeRole::kRetired;
  CO_TRYV(co_await save_diverged(copy));
  if (!can_roll_back) co_return Result<>{};
  // Without the rollback, the copy has no version until the new primary has sent one.
  if (const auto rolled_back = co_await roll_back(copy, latest); !rolled_back)
    log::warn("failed to return a former primary to its last replicated snapshot",
              {{"volume", copy->volume.name}, {"error", rolled_back.error().message}});
  co_return Result<>{};
}

Task<Result<>> VolumeDivergence::reset_replica(CopyPtr copy) {
  CO_TRYV(co_await save_diverged(copy));
  co_return co_await forget_received(context_, copy);
}

// Returns true unless the former primary's data provably equals a snapshot from which the new primary's data
// descends.
Task<Result<bool>> VolumeDivergence::has_unsent_writes(CopyPtr copy) {
  const CopyRecord& record = copy->record;
  // Without a data directory, there is nothing to lose.
  if (!copy->has_directory) co_return false;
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

Task<Result<>> VolumeDivergence::export_data(CopyPtr copy, std::string local_name, Labels labels) {
  const LocalVolumeLock lock{std::move(local_name), copy->id()};
  const auto dir = co_await context_.host.create_local(lock, std::move(labels));
  if (!dir) {
    context_.host.unlock_local(lock);
    co_return fail(dir.error());
  }
  auto copied = co_await context_.streams.copy_tree(copy->id(), context_.pool.live_tree(copy->id()), *dir,
                                                    VolumeStreams::Destination::kOutsidePool, copy->term);
  if (!copied) (void)co_await context_.host.remove_local(lock);  // the original still has everything
  context_.host.unlock_local(lock);
  co_return copied;
}

// Copies the data to a new `local` volume named "NAME-diverged-TIME". Afterwards the record has neither a
// version nor a primary epoch.
Task<Result<>> VolumeDivergence::save_diverged(CopyPtr copy) {
  const std::string volume_name = copy->volume.name;
  // The name is stored before the export begins, so that a retry after a crash reuses it.
  std::string name = copy->record.saving_to;
  if (name.empty()) {
    const auto is_taken = [&](const std::string& candidate) {
      return context_.host.has_other_volume(candidate) ||
             std::ranges::count(copy->volume.diverged, candidate, &DivergedVolume::name) > 0;
    };
    name = unused_name(volume_name + "-diverged-" + minute_stamp(context_.loop.wall_now()), is_taken);
    CO_TRYV(co_await context_.copies.update(copy, [&](CopyRecord& record) { record.saving_to = name; }));
  } else {
    // An interrupted attempt may have left an incomplete local volume.
    CO_TRYV(co_await context_.host.remove_local(diverged_lock(*copy)));
  }

  const Labels labels = {{kDivergedFromLabel, volume_name}};
  if (const auto exported = co_await export_data(copy, name, labels); !exported)
    co_return fail(wrap("save diverged data as " + name, exported.error()));
  CO_TRYV(co_await context_.copies.update(copy, [&](CopyRecord& record) {
    end_primary_role(record);
    record.version = {};
    record.saving_to.clear();
    record.diverged.push_back(name);
  }));
  log::warn("saved writes that a failover left behind", {{"volume", volume_name}, {"local_volume", name}});
  context_.host.emit_event(volume_name, "diverged", {{"saved-as", name}});
  co_return Result<>{};
}

// Returns the data to the newest snapshot from which the new primary's data descends, so that the copy can be
// promoted at once.
Task<Result<>> VolumeDivergence::roll_back(CopyPtr copy, DataVersion latest) {
  SnapshotId newest;
  for (const SnapshotId& id : copy->snapshots.unnamed())
    if (id <= latest.snapshot && descends_from(copy->volume, id)) newest = id;
  // The rollback is optional, so it is skipped without a shared snapshot or while the staging directory is in
  // use. A restore that waits for its client may hold that directory indefinitely.
  if (!newest.is_set() || copy->staging_mutex.locked()) co_return Result<>{};
  DataVersion version = latest;
  // The record has the time of only the latest snapshot. That of an older one is known if an epoch began at
  // it.
  if (newest != latest.snapshot) {
    const auto start = std::ranges::find(copy->volume.history, newest, &EpochStart::base);
    if (start == copy->volume.history.end()) co_return Result<>{};
    version = {newest, start->data_time, latest.size_bytes, /*is_promotable=*/true};
  }

  const std::string& id = copy->id();
  const auto lock = co_await copy->staging_mutex.lock(context_.loop);
  const SnapshotSet::Pin pin(copy->snapshots, tree_name(newest));
  CO_TRY(const std::string dir, co_await context_.pool.stage(id));
  if (auto copied =
          co_await context_.streams.copy_tree(id, context_.pool.snapshot_tree(id, tree_name(newest)), dir,
                                              VolumeStreams::Destination::kStaged, copy->term);
      !copied) {
    (void)co_await context_.pool.discard_staged(id);  // the next stage() discards it otherwise
    co_return copied;
  }
  CO_TRYV(co_await context_.pool.commit_staged(id));
  co_return co_await context_.copies.update(copy, [&](CopyRecord& record) { record.version = version; });
}

}  // namespace panal
