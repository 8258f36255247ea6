#include "agent/volumes/snapshots.h"

#include <algorithm>
#include <list>

#include "agent/volumes/decisions.h"
#include "agent/volumes/lineage.h"
#include "agent/volumes/problems.h"
#include "agent/volumes/retention.h"
#include "base/log.h"

namespace panal {

static constexpr size_t kBranchIdLength = 16;

Result<> VolumeSnapshots::check_supported() const {
  const PoolStatus status = context_.pool.status();
  if (status.supports_snapshots()) return {};
  return fail(Code::kConflict, kSnapshotsUnsupported,
              "this node cannot take snapshots: " + status.fallback_reason);
}

// Runs each service's command once for the group, even after another has failed. Returns the first error.
Task<Result<>> VolumeSnapshots::run_hooks(Group group, Hook hook) {
  Result<> outcome;
  std::set<std::string> services;
  for (const CopyPtr& member : group) {
    const std::vector<SnapshotHooks> all_hooks = member->volume.hooks;
    for (const SnapshotHooks& hooks : all_hooks) {
      const std::string& command = hook == Hook::kPre ? hooks.pre : hooks.post;
      if (command.empty() || !services.insert(hooks.service_id).second) continue;
      const auto result = co_await context_.host.run_hook(member->id(), hooks.service_id, command);
      if (!result && outcome)
        outcome =
            fail(wrap(hook == Hook::kPre ? "panal.snapshot.pre" : "panal.snapshot.post", result.error()));
    }
  }
  co_return outcome;
}

Task<Result<>> VolumeSnapshots::take(CopyPtr copy, SnapshotPlan plan) {
  CO_TRYV(check_supported());
  update_companions(context_, *copy);
  const Group group = co_await wait_for_group(context_, copy, plan.members);
  const bool runs_hooks = plan.hooks != SnapshotPlan::Hooks::kSkip;
  if (runs_hooks)
    for (const CopyPtr& member : group) member->primary.last_attempt = context_.loop.now();

  GroupLock hook_lock;
  Result<> pre;
  if (runs_hooks) {
    hook_lock = co_await lock_group(context_.loop, group, &VolumeCopy::hook_mutex);
    pre = co_await run_hooks(group, Hook::kPre);
  }
  Result<> result = plan.hooks == SnapshotPlan::Hooks::kRequire ? pre : Result<>{};
  if (result) {
    const GroupLock lock = co_await lock_group(context_.loop, group);
    result = co_await take_locked(copy, group);
    if (result && plan.then) result = co_await plan.then(group);
  }
  if (!runs_hooks) co_return result;
  // This also follows a failure, because it undoes whatever the first hook has done.
  const Result<> post = co_await run_hooks(group, Hook::kPost);
  for (const CopyPtr& member : group)
    if (member->is_primary()) set_outcome(context_, *member, "hook", pre ? post : pre);
  co_return result;
}

Task<Result<>> VolumeSnapshots::take_locked(CopyPtr copy, Group group) {
  if (!copy->is_primary()) co_return not_primary_error(*copy);
  std::erase_if(group, [](const CopyPtr& member) { return !member->is_primary(); });
  // A move has taken the final snapshot and stopped all writes, so that snapshot stays the latest.
  Group writable = group;
  std::erase_if(writable, [](const CopyPtr& member) { return member->record.sealed_by_move != 0; });
  if (writable.empty()) co_return Result<>{};

  Duration max_pause{};
  for (const CopyPtr& member : writable) max_pause = std::max(max_pause, member->volume.options.max_pause);
  std::vector<SnapshotRequest> requests;
  std::list<SnapshotSet::Pin> pins;
  for (const CopyPtr& member : writable) {
    const SnapshotId id = next_snapshot_id(*member);
    SnapshotOptions options;
    options.name = tree_name(id);
    // The first snapshot of an epoch is always a new one.
    if (id.number > 1) options.previous = member->snapshots.find(member->version().snapshot);
    options.users = [this, member] { return context_.host.users(member->id()); };
    options.max_pause = max_pause;
    options.defers_checksums = member->is_sealed();

    // An earlier attempt may have left a tree that was never recorded.
    pins.emplace_back(member->snapshots, options.name);
    const std::vector<std::string> leftovers = {options.name};
    if (member->snapshots.forget(options.name))
      CO_TRYV(co_await context_.pool.remove_snapshots(member->id(), leftovers));
    requests.push_back({member->id(), std::move(options)});
  }
  CO_TRY(auto results, co_await context_.pool.take_snapshots(std::move(requests)));
  co_return co_await record_snapshots(std::move(group), std::move(writable), std::move(results));
}

// Gives each changed volume of `taken` its new version, which names the snapshots of the rest of `group`.
Task<Result<>> VolumeSnapshots::record_snapshots(Group group, Group taken,
                                                 std::vector<SnapshotResult> results) {
  std::map<std::string, SnapshotId> instant;
  for (const CopyPtr& member : group) instant[member->id()] = member->version().snapshot;
  for (size_t i = 0; i < taken.size(); ++i) {
    if (!results[i].changed) continue;
    const SnapshotId id = instant[taken[i]->id()] = next_snapshot_id(*taken[i]);
    taken[i]->snapshots.add(tree_name(id));
  }

  for (size_t i = 0; i < taken.size(); ++i) {
    const CopyPtr& copy = taken[i];
    const SnapshotResult& result = results[i];
    PrimaryTerm& primary = copy->primary;
    if (result.changed) {
      DataVersion version =
          next_version(context_, *copy, result.time, static_cast<uint64_t>(result.size_bytes));
      for (const auto& [id, snapshot] : instant)
        if (id != copy->id() && version.group.size() < kMaxCompanions) version.group[id] = snapshot;
      CO_TRYV(co_await context_.copies.update(copy, [&](CopyRecord& record) { record.version = version; }));
      primary.measured_bytes.reset();
      primary.last_pause = result.pause;
      request_transfers(*copy);
    }

    // The report carries these times with the next heartbeat, so an idle volume sends no message of its own.
    primary.unchanged_until = result.time;
    for (const auto& [node_id, link] : primary.links) {
      // A replica that has the latest snapshot is current as of now, without a transfer.
      if (link->progress.snapshot != copy->version().snapshot) continue;
      link->progress.synced_at = result.time;
      link->last_duration = {};
    }
  }
  // In the last phase of a move, removing old snapshots would delay the task's start on the target.
  for (const CopyPtr& copy : taken)
    if (!copy->is_sealed()) co_await prune(copy);
  co_return Result<>{};
}

DataVersion next_version(const VolumeContext& context, VolumeCopy& copy, WallTime time, uint64_t size_bytes) {
  std::string& branch_id = copy.primary.branch_id;
  if (branch_id.empty()) branch_id = context.entropy.hex_id().substr(0, kBranchIdLength);
  return {.snapshot = next_snapshot_id(copy),
          .time = time,
          .size_bytes = size_bytes,
          .is_promotable = true,
          .lineage = extend_lineage(copy.version(), branch_id)};
}

void VolumeSnapshots::request_transfers(VolumeCopy& copy) {
  for (const auto& [node_id, link] : copy.primary.links) link->request();
  context_.copies.notify(copy);
}

Result<> check_can_name(const VolumeCopy& copy, const std::string& name) {
  if (!copy.is_primary()) return not_primary_error(copy);
  const std::string volume = "volume " + copy.volume.name;
  // A move has taken its final snapshot, so a name that is added now would not reach the new primary.
  if (copy.record.sealed_by_move != 0)
    return fail(Code::kConflict, volume + " is being moved to another node");
  if (std::ranges::count(copy.record.named, name, &KeptSnapshot::name) > 0)
    return fail(Code::kConflict, volume + " already has a snapshot named " + name);
  if (copy.record.named.size() >= kMaxNamedSnapshots)
    return fail(Code::kConflict,
                volume + " has " + std::to_string(kMaxNamedSnapshots) + " snapshots: remove some first");
  return {};
}

Task<Result<>> VolumeSnapshots::name_latest(CopyPtr copy, std::string name, std::string rule) {
  CO_TRYV(check_can_name(*copy, name));
  const KeptSnapshot snapshot{std::move(name), copy->version().snapshot, copy->synced_at(), std::move(rule)};
  const std::string tree = tree_name(snapshot);
  const SnapshotSet::Pin pin(copy->snapshots, tree);
  if (!copy->snapshots.contains(tree))
    CO_TRYV(co_await context_.pool.copy_snapshot(copy->id(), copy->snapshots.find(snapshot.id), tree));
  copy->snapshots.add(tree);
  CO_TRYV(
      co_await context_.copies.update(copy, [&](CopyRecord& record) { record.named.push_back(snapshot); }));
  request_transfers(*copy);
  co_return Result<>{};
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

Task<Result<>> VolumeSnapshots::keep_received(CopyPtr copy, std::string tree) {
  if (copy->snapshots.contains(tree)) co_return Result<>{};
  SnapshotOptions options;
  options.name = tree;
  options.previous = copy->snapshots.newest();
  const SnapshotSet::Pin pin(copy->snapshots, options.previous);
  CO_TRY(const SnapshotResult taken, co_await context_.pool.take_snapshot(copy->id(), options));
  // The pool takes no snapshot of data that equals `previous`, but each name needs a tree of its own.
  if (!taken.changed) CO_TRYV(co_await context_.pool.copy_snapshot(copy->id(), options.previous, tree));
  copy->snapshots.add(tree);
  co_return Result<>{};
}

Task<Result<>> VolumeSnapshots::sync_named_snapshots(CopyPtr copy, std::vector<KeptSnapshot> wanted) {
  std::vector<KeptSnapshot> held;
  std::list<SnapshotSet::Pin> pins;
  for (const KeptSnapshot& snapshot : wanted) {
    const std::string tree = tree_name(snapshot);
    const bool is_held =
        std::ranges::count(copy->record.named, snapshot) > 0 && copy->snapshots.contains(tree);
    // A missing snapshot can be taken only from the replica's current data, and only in a pool with reflinks.
    if (!is_held && (snapshot.id != copy->version().snapshot || !check_supported())) continue;
    if (!is_held) pins.emplace_back(copy->snapshots, tree);
    CO_TRYV(co_await keep_received(copy, tree));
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

Task<Result<SnapshotUsage>> VolumeSnapshots::measure(CopyPtr copy) {
  CO_TRY(SnapshotUsage usage, co_await context_.pool.snapshot_usage(copy->id()));
  copy->primary.snapshot_bytes = static_cast<uint64_t>(usage.total_bytes);
  context_.copies.notify(*copy);
  co_return usage;
}

}  // namespace panal
