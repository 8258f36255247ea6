#include "agent/volumes/snapshots.h"

#include <algorithm>

#include "agent/volumes/decisions.h"
#include "base/log.h"

namespace panal {

Result<> VolumeSnapshots::check_supported() const {
  const PoolStatus status = context_.pool.status();
  if (status.supports_snapshots()) return {};
  return fail(Code::kConflict, kSnapshotsUnsupported,
              "this node cannot take snapshots: " + status.fallback_reason);
}

// Runs each service's command for before or after a snapshot. It runs all of them even if one fails, and
// returns the first error.
Task<Result<>> VolumeSnapshots::run_hooks(CopyPtr copy, Hook hook) {
  Result<> outcome;
  const std::vector<SnapshotHooks> all_hooks = copy->volume.hooks;
  for (const SnapshotHooks& hooks : all_hooks) {
    const std::string& command = hook == Hook::kPre ? hooks.pre : hooks.post;
    if (command.empty()) continue;
    const auto result = co_await context_.host.run_hook(copy->id(), hooks.service_id, command);
    if (!result && outcome)
      outcome = fail(wrap(hook == Hook::kPre ? "panal.snapshot.pre" : "panal.snapshot.post", result.error()));
  }
  co_return outcome;
}

Task<Result<>> VolumeSnapshots::take(CopyPtr copy) {
  CO_TRYV(check_supported());
  const auto hook_lock = co_await copy->hook_mutex.lock(context_.loop);
  Result<> result = co_await run_hooks(copy, Hook::kPre);
  if (result) {
    const auto lock = co_await copy->mutex.lock(context_.loop);
    result = co_await take_locked(copy);
  }
  // This also follows a failure, because it undoes whatever the first hook has done.
  set_outcome(*copy, "hook", co_await run_hooks(copy, Hook::kPost));
  co_return result;
}

Task<Result<>> VolumeSnapshots::take_locked(CopyPtr copy) {
  if (!copy->is_primary()) co_return not_primary_error(*copy);
  // A move has taken the final snapshot and stopped all writes, so that snapshot stays the latest.
  if (copy->record.sealed_by_move != 0) co_return Result<>{};
  const SnapshotId id = next_snapshot_id(*copy);
  SnapshotOptions options;
  options.name = tree_name(id);
  // The first snapshot of an epoch is always a new one.
  if (id.number > 1) options.previous = copy->snapshots.find(copy->record.version.snapshot);
  options.users = [this, copy] { return context_.host.users(copy->id()); };
  options.max_pause = copy->volume.options.max_pause;

  // An earlier attempt may have left a tree that was never recorded.
  const SnapshotSet::Pin pin(copy->snapshots, options.name);
  const std::vector<std::string> leftovers = {options.name};
  if (copy->snapshots.forget(options.name))
    CO_TRYV(co_await context_.pool.remove_snapshots(copy->id(), leftovers));
  CO_TRY(const SnapshotResult taken, co_await context_.pool.take_snapshot(copy->id(), options));
  if (taken.changed) {
    copy->snapshots.add(options.name);
    const DataVersion version{id, taken.time, static_cast<uint64_t>(taken.size_bytes),
                              /*is_promotable=*/true};
    CO_TRYV(co_await context_.copies.update(copy, [&](CopyRecord& record) { record.version = version; }));
    copy->primary.measured_bytes.reset();
    copy->primary.last_pause = taken.pause;
    request_transfers(*copy);
  }

  // The report carries these times with the next heartbeat, so an idle volume sends no message of its own.
  copy->primary.unchanged_until = taken.time;
  for (const auto& [node_id, link] : copy->primary.links) {
    // A replica that has the latest snapshot is current as of now, without a transfer.
    if (link->progress.snapshot != copy->version().snapshot) continue;
    link->progress.synced_at = taken.time;
    link->last_duration = {};
  }
  co_return Result<>{};
}

void VolumeSnapshots::request_transfers(VolumeCopy& copy) {
  for (const auto& [node_id, link] : copy.primary.links) link->request();
  context_.copies.notify(copy);
}

Task<Result<KeptSnapshot>> VolumeSnapshots::name_latest(CopyPtr copy, std::string name, std::string rule) {
  if (!copy->is_primary()) co_return not_primary_error(*copy);
  // A move has taken its final snapshot, so a name that is added now would not reach the new primary.
  if (copy->record.sealed_by_move != 0)
    co_return fail(Code::kConflict, "volume " + copy->volume.name + " is being moved to another node");
  if (std::ranges::count(copy->record.named, name, &KeptSnapshot::name) > 0)
    co_return fail(Code::kConflict, "volume " + copy->volume.name + " already has a snapshot named " + name);
  if (copy->record.named.size() >= kMaxNamedSnapshots)
    co_return fail(Code::kConflict, "volume " + copy->volume.name + " has " +
                                        std::to_string(kMaxNamedSnapshots) + " snapshots: remove some first");

  // If nothing was written after the latest snapshot, it also represents the data at that later time.
  const KeptSnapshot snapshot{std::move(name), copy->version().snapshot,
                              std::max(copy->version().time, copy->primary.unchanged_until), std::move(rule)};
  const std::string tree = tree_name(snapshot);
  const SnapshotSet::Pin pin(copy->snapshots, tree);
  if (!copy->snapshots.contains(tree))
    CO_TRYV(co_await context_.pool.copy_snapshot(copy->id(), copy->snapshots.find(snapshot.id), tree));
  copy->snapshots.add(tree);
  CO_TRYV(
      co_await context_.copies.update(copy, [&](CopyRecord& record) { record.named.push_back(snapshot); }));
  request_transfers(*copy);
  co_return snapshot;
}

Task<Result<>> VolumeSnapshots::remove_named(CopyPtr copy, std::vector<std::string> names) {
  if (names.empty()) co_return Result<>{};
  const auto is_listed = [&](const KeptSnapshot& kept) { return std::ranges::count(names, kept.name) > 0; };
  CO_TRYV(co_await context_.copies.update(
      copy, [&](CopyRecord& record) { std::erase_if(record.named, is_listed); }));
  request_transfers(*copy);
  co_await prune(copy);
  co_return Result<>{};
}

Task<Result<>> VolumeSnapshots::sync_named_snapshots(CopyPtr copy, std::vector<KeptSnapshot> wanted) {
  std::vector<KeptSnapshot> held;
  for (const KeptSnapshot& snapshot : wanted) {
    const std::string tree = tree_name(snapshot);
    const bool is_held =
        std::ranges::count(copy->record.named, snapshot) > 0 && copy->snapshots.contains(tree);
    // A missing snapshot can be taken only from the replica's current data, and only in a pool with reflinks.
    if (!is_held && (snapshot.id != copy->version().snapshot || !check_supported())) continue;
    if (!copy->snapshots.contains(tree)) {
      SnapshotOptions options;
      options.name = tree;
      if (!held.empty()) options.previous = tree_name(held.back());
      CO_TRY(const SnapshotResult taken, co_await context_.pool.take_snapshot(copy->id(), options));
      // The pool takes no snapshot of data that equals `previous`, but each name needs a tree of its own.
      if (!taken.changed) CO_TRYV(co_await context_.pool.copy_snapshot(copy->id(), options.previous, tree));
      copy->snapshots.add(tree);
    }
    held.push_back(snapshot);
  }
  if (held == copy->record.named) co_return Result<>{};
  CO_TRYV(co_await context_.copies.update(copy, [&](CopyRecord& record) { record.named = held; }));
  context_.copies.notify(*copy);
  co_await prune(copy);
  co_return Result<>{};
}

Task<void> VolumeSnapshots::prune(CopyPtr copy) {
  const std::vector<std::string> unused = copy->snapshots.take_unused(needed_trees(*copy));
  if (unused.empty()) co_return;
  // What remains after a failure is found again when the daemon restarts.
  if (const auto removed = co_await context_.pool.remove_snapshots(copy->id(), unused); !removed)
    log::warn("failed to remove old snapshots",
              {{"volume", copy->volume.name}, {"error", removed.error().message}});
}

void VolumeSnapshots::set_outcome(VolumeCopy& copy, const std::string& work, const Result<>& result) {
  if (result) {
    if (copy.primary.warnings.erase(work) > 0) context_.copies.notify(copy);
    return;
  }
  const std::string& error = result.error().message;
  const std::string warning = "the last " + work + " failed: " + error;
  if (std::exchange(copy.primary.warnings[work], warning) != warning)
    log::warn("a volume's " + work + " failed", {{"volume", copy.volume.name}, {"error", error}});
  context_.host.emit_event(copy.volume.name, work + "-failed", {{"error", error}});
  context_.copies.notify(copy);
}

}  // namespace panal
