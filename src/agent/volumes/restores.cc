#include "agent/volumes/restores.h"

#include <algorithm>

#include "agent/volumes/problems.h"
#include "agent/volumes/retention.h"
#include "base/log.h"

namespace panal {

Result<> check_not_busy(const VolumeCopy& copy) {
  if (!copy.is_primary()) return not_primary_error(copy);
  if (!copy.is_sealed() && copy.primary.busy_reason.empty()) return {};
  return fail(Code::kConflict,
              "volume " + copy.volume.name + " is busy: " +
                  (copy.is_sealed() ? "it is being moved to another node" : copy.primary.busy_reason));
}

std::string unused_snapshot_name(const Group& group, const std::string& name) {
  return unused_name(name, [&group](const std::string& other) {
    return std::ranges::any_of(group, [&other](const CopyPtr& member) {
      return std::ranges::count(member->record.named, other, &KeptSnapshot::name) > 0;
    });
  });
}

// Fails if a restore could not replace the data or keep the previous data.
static Result<> check_restorable(const Group& targets) {
  for (const CopyPtr& copy : targets) {
    TRYV(check_not_busy(*copy));
    TRYV(check_can_name(*copy, /*name=*/""));
  }
  return {};
}

Task<Result<std::string>> VolumeRestores::restore(Group targets, Fill fill) {
  CO_TRYV(check_restorable(targets));
  for (const CopyPtr& copy : targets)
    if (copy->staging_mutex.locked())
      co_return fail(Code::kConflict, "volume " + copy->volume.name + " is already being restored");
  const GroupLock staging = co_await lock_group(context_.loop, targets, &VolumeCopy::staging_mutex);
  auto saved_as = co_await stage_and_replace(targets, std::move(fill));
  // A failure is ignored, because the next stage() also discards the directory.
  if (!saved_as)
    for (const CopyPtr& copy : targets) (void)co_await context_.pool.discard_staged(copy->id());
  co_return saved_as;
}

// The leader replaces the stopped tasks at once, and the new ones wait until the volumes are no longer busy.
Task<Result<std::string>> VolumeRestores::stage_and_replace(Group targets, Fill fill) {
  const Term term = targets.front()->term;
  for (const CopyPtr& copy : targets) {
    CO_TRY(std::string dir, co_await context_.pool.stage(copy->id()));
    CO_TRYV(co_await fill(copy, std::move(dir)));
  }
  const Members members = targets.size() > 1 ? Members::kAll : Members::kProtected;
  const Group group = co_await wait_for_group(context_, targets.front(), members);
  const auto is_member = [&group](const CopyPtr& copy) { return std::ranges::count(group, copy) > 0; };
  if (term->is_cancelled() || !std::ranges::all_of(targets, is_member))
    co_return not_primary_error(*targets.front());
  const GroupLock lock = co_await lock_group(context_.loop, group);
  CO_TRYV(check_restorable(targets));

  std::set<std::string> interrupted;
  for (const CopyPtr& copy : targets) {
    // The reason refuses new mounts, so the users that are stopped cannot return too early.
    copy->primary.busy_reason = "it is being restored";
    copy->interrupted.clear();
    for (const VolumeUser& user : context_.host.users(copy->id()))
      copy->interrupted.insert(user.container_id);
    interrupted.insert(copy->interrupted.begin(), copy->interrupted.end());
  }
  auto saved_as = co_await replace_data(targets, group);
  for (const CopyPtr& copy : targets) {
    copy->primary.busy_reason.clear();
    context_.copies.notify(*copy);
    if (!saved_as) continue;
    log::info("restored a volume", {{"volume", copy->volume.name}, {"previous_data", *saved_as}});
    context_.host.emit_event(copy->volume.name, "restore", {{"saved-as", *saved_as}});
  }
  for (const std::string& container_id : interrupted) co_await context_.host.restart(container_id);
  co_return saved_as;
}

Task<Result<std::string>> VolumeRestores::replace_data(Group targets, Group group) {
  CO_TRY(std::string saved_as, co_await save_current_data(targets, group));
  for (const CopyPtr& copy : targets) CO_TRYV(co_await context_.pool.commit_staged(copy->id()));
  for (const CopyPtr& copy : targets) {
    co_await limit_size(context_, copy);
    copy->primary.backup_hint.clear();
    // After a failure, the volume only keeps its warnings.
    (void)co_await context_.copies.update(copy, [](CopyRecord& record) { record.was_restored = true; });
    if (snapshots_.check_supported()) continue;  // The snapshot below measures the size.
    if (const auto usage = co_await context_.pool.usage(copy->id()))
      copy->primary.measured_bytes = static_cast<uint64_t>(usage->size_bytes);
  }
  // Replicas need a new snapshot, or a failover would undo the restore.
  const CopyPtr& first = targets.front();
  if (snapshots_.check_supported())
    set_outcome(context_, *first, "snapshot", co_await snapshots_.take_locked(first, std::move(group)));
  // An earlier offer would vouch for the snapshot of the replaced data.
  for (const CopyPtr& copy : targets) co_await set_damage(context_, copy, "");
  co_return saved_as;
}

// Stops the containers and preserves the data. Returns the name of the snapshot that keeps it, or without
// snapshots that of a `local` volume.
Task<Result<std::string>> VolumeRestores::save_current_data(Group targets, Group group) {
  for (const CopyPtr& copy : targets) CO_TRYV(co_await context_.host.stop_users(copy->id()));
  const CopyPtr& first = targets.front();
  const std::string prefix = "before-restore-" + minute_stamp(context_.loop.wall_now());
  if (snapshots_.check_supported()) {
    CO_TRYV(co_await snapshots_.take_locked(first, std::move(group)));
    std::string name = unused_snapshot_name(targets, prefix);
    for (const CopyPtr& copy : targets) CO_TRYV(co_await snapshots_.name_latest(copy, name, /*rule=*/""));
    co_return name;
  }
  // Only a snapshot can be restored into several volumes.
  std::string local_name = unused_name(first->volume.name + "-" + prefix, [this](const std::string& other) {
    return context_.host.has_other_volume(other);
  });
  CO_TRYV(
      co_await divergence_.export_tree(first, context_.pool.live_tree(first->id()), local_name, Labels{}));
  co_return local_name;
}

}  // namespace panal
