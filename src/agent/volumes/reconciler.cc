#include "agent/volumes/reconciler.h"

#include <algorithm>

#include "agent/volumes/decisions.h"
#include "agent/volumes/problems.h"
#include "agent/volumes/receiver.h"
#include "agent/volumes/retention.h"
#include "base/log.h"

namespace panal {

static constexpr Duration kInspectionWait = 1min;

static std::unexpected<Error> term_has_ended() { return fail(Code::kCancelled, "the role has changed"); }

// Clears the fields of the record that describe data in the pool, once that data is gone.
static void forget_data(CopyRecord& record) {
  record.primary_epoch = 0;
  record.sealed_by_move = 0;
  record.was_standalone = false;
  record.is_adopting = false;
  record.version = {};
  record.fallback = {};
  record.named.clear();
  record.damage.clear();
}

// A copy may become the primary if it is a new volume, or if it is complete and at least as recent as the
// snapshot from which the leader has started the epoch.
static Result<> check_promotable(const VolumeCopy& copy) {
  const DataVersion& version = copy.version();
  // create_data() gives a new volume the snapshot number 0.
  const bool is_new = version.snapshot == SnapshotId{copy.volume.epoch, 0};
  const EpochStart* start = find_epoch(copy.volume, copy.volume.epoch);
  const bool is_recent =
      copy.ownership == Ownership::kStandalone || !start || version.snapshot >= start->base;
  if (is_new || (version.is_promotable && is_recent)) return {};
  return fail(Code::kConflict, "this node has no complete copy of the data");
}

Task<Result<>> CopyReconciler::reconcile(CopyPtr copy, Term term) {
  const auto lock = co_await copy->mutex.lock(context_.loop);
  copy->replica = {};  // The previous term's transfer has released the mutex.
  if (is_abandoned_adoption(*copy)) copy->volume.is_removed = true;
  Result<> inspected;
  // A removal must also work on a full disk, so nothing may be written before it.
  if (!copy->volume.is_removed) inspected = co_await inspect(copy);
  // The steps below can take minutes, and must not hold up the node's report.
  if (inspected && !std::exchange(copy->is_inspected, true)) context_.copies.notify(*copy);
  // The containers must stop even if the pool could not be read, so that error is returned only afterwards.
  if (copy->is_deposed() || copy->role() == VolumeRole::kRetired)
    CO_TRYV(co_await context_.host.stop_users(copy->id()));
  CO_TRYV(inspected);
  if (term->is_cancelled()) co_return term_has_ended();
  if (copy->volume.is_removed) {
    CO_TRYV(co_await delete_data(copy));
    // The leader keeps the volume's record until the node reports this.
    copy->is_ready_for_role = copy->role() == VolumeRole::kRetired && !term->is_cancelled();
    co_return Result<>{};
  }

  // A former primary, or a replica that has diverged, may hold writes that the current primary lacks. They
  // are dealt with before the copy takes its role.
  if (copy->is_deposed()) {
    CO_TRYV(co_await divergence_.demote(copy));
  } else if (const VolumeRole role = copy->role();
             (role == VolumeRole::kReplica || role == VolumeRole::kRetired) &&
             has_diverged(copy->volume, copy->version())) {
    CO_TRYV(co_await divergence_.reset_replica(copy));
  }
  if (term->is_cancelled()) co_return term_has_ended();
  co_return co_await take_role(copy, term);
}

// Reads what the pool has of this copy, and corrects the record if the data or the record has been lost. On a
// replica, it also completes an interrupted update.
Task<Result<>> CopyReconciler::inspect(CopyPtr copy) {
  // After the first inspection, the state in memory stays current. Only a copy without a directory or a
  // version is read again.
  if (copy->has_directory && copy->version().snapshot.is_set()) co_return Result<>{};
  const std::string& id = copy->id();
  CO_TRY(const auto ids, co_await context_.pool.list());
  if (std::ranges::count(ids, id) == 0) {
    copy->has_directory = false;
    // A primary keeps its record, so that it works again if an administrator brings the pool back.
    const bool is_stale = copy->record.primary_epoch == 0 || copy->is_deposed();
    if (is_stale && !copy->saved_text.empty()) CO_TRYV(co_await context_.copies.update(copy, forget_data));
    co_return Result<>{};
  }

  // The record is always written before the data is created, so data without a record means that the record
  // was lost. The data may be a primary's.
  if (copy->saved_text.empty())
    CO_TRYV(co_await context_.copies.update(copy, [](CopyRecord& record) {
      record.primary_epoch = record.volume.epoch;
      record.was_standalone = true;
    }));
  CO_TRY(const auto trees, co_await context_.pool.list_snapshots(id));
  copy->snapshots.reset(trees);
  copy->has_directory = true;
  // A replica's version is stored with its files, and a primary's in its record.
  if (copy->record.primary_epoch == 0) co_return co_await recover_received(context_, copy);
  co_return Result<>{};
}

// Does what the copy's role requires after any diverged data has been saved. Then it marks the copy as ready.
Task<Result<>> CopyReconciler::take_role(CopyPtr copy, Term term) {
  switch (copy->role()) {
    case VolumeRole::kRetired:
      CO_TRYV(co_await save_what_primary_lacks(copy));
      if (term->is_cancelled()) co_return term_has_ended();
      CO_TRYV(co_await delete_data(copy));
      break;
    case VolumeRole::kPrimary:
      if (!copy->volume.has_data) CO_TRYV(co_await run_creation(copy, term));
      if (term->is_cancelled()) co_return term_has_ended();
      // The leader has not recorded the creation yet. A new term begins when it has.
      if (!copy->volume.has_data) co_return Result<>{};
      CO_TRYV(co_await lineage_.check_not_stale(copy, term));
      CO_TRYV(co_await become_primary(copy));
      break;
    case VolumeRole::kReplica:
      // The epoch must be durable before any data of that epoch arrives.
      CO_TRYV(co_await context_.copies.update(copy));
      CO_TRYV(co_await rename_namesake(copy));
      CO_TRYV(check_name_is_free(*copy));
      co_await snapshots_.prune(copy);
      break;
    case VolumeRole::kNone:
      // A copy without a role does not finish saving diverged data.
      context_.host.unlock_local(diverged_lock(*copy));
      // The engine lists the copy, so that a user can find it and remove it.
      if (copy->has_directory && !context_.host.has_other_volume(copy->volume.name))
        CO_TRYV(co_await context_.host.publish(copy->volume.name));
      break;
  }
  copy->is_ready_for_role = !term->is_cancelled();
  co_return Result<>{};
}

// Records this node as the primary of the current epoch, and makes the volume known to the engine. Fails if
// the data is missing or too old, or if another volume has its name.
Task<Result<>> CopyReconciler::become_primary(CopyPtr copy) {
  if (!copy->has_directory)
    co_return fail(Code::kConflict, "the data is missing from this node's storage pool");
  const uint64_t epoch = copy->volume.epoch;
  const bool is_standalone = copy->ownership == Ownership::kStandalone;
  const bool is_promoted = copy->record.primary_epoch != epoch;
  if (is_promoted || is_standalone != copy->record.was_standalone) {
    const bool was_replica = copy->record.primary_epoch == 0;
    if (was_replica) CO_TRYV(co_await return_to_common_version(copy));
    if (was_replica) CO_TRYV(check_promotable(*copy));
    CO_TRYV(co_await context_.copies.update(copy, [&](CopyRecord& record) {
      record.primary_epoch = epoch;
      record.sealed_by_move = 0;
      record.was_standalone = is_standalone;
      record.version = copy->version();
      record.fallback = {};
    }));
    // Nothing has written to it yet.
    if (was_replica) copy->primary.unchanged_until = context_.loop.wall_now();
    log::info("this node is now the primary of a volume", {{"volume", copy->volume.name}, {"epoch", epoch}});
  }
  CO_TRYV(co_await forget_received(context_, copy));
  if (copy->record.is_adopting) CO_TRYV(co_await finish_adoption(copy));
  CO_TRYV(co_await rename_namesake(copy));
  CO_TRYV(check_name_is_free(*copy));
  co_await limit_size(context_, copy);
  for (const auto& [id, snapshot] : copy->version().group) copy->primary.companions.insert(id);
  // A removed volume only waits for its deletion, so the engine does not list it.
  if (copy->volume.removal) co_return Result<>{};
  co_return co_await context_.host.publish(copy->volume.name);
}

// Discards what a replica has received since the newest instant of which it has the whole group.
Task<Result<>> CopyReconciler::return_to_common_version(CopyPtr copy) {
  const auto knows_all_copies = [this] {
    return std::ranges::all_of(context_.copies.all(),
                               [](const auto& entry) { return entry.second->is_inspected; });
  };
  if (copy->record.fallback.is_promotable &&
      !co_await context_.copies.changed.wait_until(context_.loop, knows_all_copies, kInspectionWait))
    co_return fail(Code::kUnavailable, "the node is still reading its other volumes");
  const DataVersion common = common_version(context_.copies, *copy);
  if (!common.is_promotable) co_return Result<>{};
  copy->replica.promoted = common;
  if (common.snapshot == copy->version().snapshot) co_return Result<>{};
  co_return co_await divergence_.roll_back(copy, common);
}

// The leader retires a replica without knowing whether the primary has since returned to an older state.
Task<Result<>> CopyReconciler::save_what_primary_lacks(CopyPtr copy) {
  if (!copy->version().is_promotable) co_return Result<>{};
  const auto primary = co_await lineage_.ask(copy->volume.primary, copy->id());
  if (primary) co_return co_await divergence_.save_unless_contained(copy, *primary);
  if (primary.error().code == Code::kUnsupported) co_return Result<>{};
  co_return fail(wrap("keep the copy until the primary confirms its data", primary.error()));
}

// Runs the operation that creates or adopts the data. The leader learns the outcome from the report. A
// standalone volume has no leader, so this function records the outcome itself.
Task<Result<>> CopyReconciler::run_creation(CopyPtr copy, Term term) {
  const std::optional<VolumeOperation> operation = copy->volume.operation;
  // There is nothing to do until the leader has ordered the creation or the adoption.
  if (!operation || operation->kind == VolumeOperationKind::kMove ||
      operation->phase != VolumeOperationPhase::kExecuting)
    co_return Result<>{};
  copy->creation = {operation->id};
  const auto created = co_await create_data(copy, operation->kind, term);
  if (!created && operation->kind == VolumeOperationKind::kAdopt) co_await abandon_adoption(copy);
  if (term->is_cancelled()) co_return term_has_ended();

  copy->creation.state = created ? OperationState::kDone : OperationState::kFailed;
  if (!created) copy->creation.error = created.error().message;
  if (copy->ownership != Ownership::kStandalone) co_return Result<>{};
  copy->volume.operation.reset();
  copy->volume.has_data = created.has_value();
  // A standalone volume whose creation has failed is deleted in the next term.
  copy->volume.is_removed = !created;
  if (!created) context_.copies.end_term(*copy);
  co_return Result<>{};
}

// Creates the volume's directory in the pool, and for an adoption copies the source into it. The data gets
// the snapshot number 0 of the current epoch.
Task<Result<>> CopyReconciler::create_data(CopyPtr copy, VolumeOperationKind kind, Term term) {
  const std::string& id = copy->id();
  const bool is_adoption = kind == VolumeOperationKind::kAdopt;
  std::string source;
  if (is_adoption) {
    CO_TRY(source, lock_adoption_source(*copy));
  } else {
    CO_TRYV(check_name_is_free(*copy));
  }

  // The record comes first, because inspect() takes data without a record for a lost primary's.
  CO_TRYV(co_await context_.copies.update(copy));
  CO_TRYV(co_await context_.pool.create(id));
  copy->has_directory = true;
  if (is_adoption) {
    CO_TRY(const std::string dir, co_await context_.pool.stage(id));
    const VolumeTree tree{{}, {}, source};
    CO_TRYV(co_await context_.streams.copy_tree(id, tree, dir, VolumeStreams::Destination::kStaged, term));
    CO_TRYV(co_await context_.pool.commit_staged(id));
  }
  DataVersion version{{copy->volume.epoch, 0}};
  if (is_adoption)
    if (const auto usage = co_await context_.pool.usage(id))
      version.size_bytes = static_cast<uint64_t>(usage->size_bytes);
  co_return co_await context_.copies.update(copy, [&](CopyRecord& record) {
    record.version = version;
    record.is_adopting = is_adoption;
  });
}

// Returns the directory from which an adoption copies. The source is a `local` volume, which this locks, or a
// `panal` volume from before the node entered this swarm. The latter needs no lock, because it cannot be
// mounted while a cluster volume has its name.
Result<std::string> CopyReconciler::lock_adoption_source(const VolumeCopy& copy) {
  const CopyPtr source = context_.copies.find_namesake(copy);
  if (!source) return context_.host.lock_local(adoption_lock(copy));
  // A former primary (nonzero `primary_epoch`) has all the data. A replica has it only if it is promotable.
  if (!source->has_directory || (source->record.primary_epoch == 0 && !source->version().is_promotable))
    return fail(Code::kConflict, "this node has no complete copy of volume " + copy.volume.name);
  if (!context_.host.users(source->id()).empty())
    return fail(Code::kConflict, "a running container uses volume " + copy.volume.name);
  return context_.pool.data_path(source->id());
}

// Returns true if the node has left its swarm, or the swarm has dropped the volume, before the adoption's
// source was removed. Nothing has written to the copy or the source, so the copy is deleted and the source
// becomes usable again.
bool CopyReconciler::is_abandoned_adoption(const VolumeCopy& copy) const {
  return copy.record.is_adopting && copy.ownership == Ownership::kOrphaned &&
         (context_.host.has_other_volume(copy.volume.name) || context_.copies.find_namesake(copy));
}

// Unlocks the source of a failed adoption, and removes the partial copy. The leader does not retire a node
// whose adoption has failed. A partial copy would therefore keep its space, and be taken for the source of
// the next attempt.
Task<void> CopyReconciler::abandon_adoption(CopyPtr copy) {
  // If `is_adopting` is set, an attempt succeeded before the daemon restarted, and the leader may have
  // recorded it. The source then stays locked.
  if (!copy->record.is_adopting) context_.host.unlock_local(adoption_lock(*copy));
  const bool was_complete = copy->version().snapshot.is_set() || copy->record.primary_epoch != 0;
  // Only a partial copy is removed. One that has a version, or has been the primary, is complete.
  if (!copy->has_directory || was_complete) co_return;
  if (const auto removed = co_await context_.pool.remove(copy->id()); !removed) {
    log::warn("failed to remove the partial copy of a volume",
              {{"volume", copy->volume.name}, {"error", removed.error().message}});
    co_return;
  }
  copy->has_directory = false;
}

// Removes the volume from which the data was adopted. The source must stay until the leader has recorded the
// adoption, because the leader removes the new volume if the adoption is never recorded.
Task<Result<>> CopyReconciler::finish_adoption(CopyPtr copy) {
  // A source that is a `panal` volume deletes its own data in its next term. Any other is a `local` volume.
  if (const CopyPtr source = context_.copies.find_namesake(*copy)) {
    source->volume.is_removed = true;
    context_.copies.end_term(*source);
    CO_TRYV(co_await context_.copies.update(source));
  } else {
    CO_TRYV(co_await context_.host.remove_local(adoption_lock(*copy)));
  }
  context_.host.unlock_local(adoption_lock(*copy));
  co_return co_await context_.copies.update(copy, [](CopyRecord& record) { record.is_adopting = false; });
}

// Renames a copy from an earlier swarm, or from no swarm, that has the name of this cluster volume. That copy
// keeps its data.
Task<Result<>> CopyReconciler::rename_namesake(CopyPtr copy) {
  const CopyPtr namesake = context_.copies.find_namesake(*copy);
  if (!namesake || copy->ownership != Ownership::kAssigned) co_return Result<>{};
  const std::string name = copy->volume.name;
  if (!context_.host.users(namesake->id()).empty())
    co_return fail(Code::kConflict,
                   "a container on the node uses an older volume named " + name + ": stop it");

  const auto is_taken = [this](const std::string& other) {
    return context_.copies.find_by_name(other) || context_.host.has_other_volume(other);
  };
  const std::string new_name = unused_name(name + "-old-" + minute_stamp(context_.loop.wall_now()), is_taken);
  namesake->volume.name = new_name;
  context_.host.unpublish(name);
  context_.copies.end_term(*namesake);
  log::warn("renamed a volume that had the name of a cluster volume",
            {{"volume", name}, {"new_name", new_name}});
  context_.host.emit_event(name, "rename", {{"saved-as", new_name}});
  co_return co_await context_.copies.update(namesake);
}

Result<> CopyReconciler::check_name_is_free(const VolumeCopy& copy) const {
  const std::string& name = copy.volume.name;
  const bool has_namesake = copy.ownership == Ownership::kAssigned && context_.copies.find_namesake(copy);
  if (!has_namesake && !context_.host.has_other_volume(name)) return {};
  const std::string remedy = copy.volume.has_data ? "remove that one with \"docker volume rm\" on the node"
                                                  : "convert it with \"panal volume adopt\", or remove it";
  return fail(Code::kConflict, "the node already has another volume named " + name + ": " + remedy);
}

Task<Result<>> CopyReconciler::delete_data(CopyPtr copy) {
  const std::string name = copy->volume.name;
  CO_TRYV(co_await context_.pool.remove(copy->id()));
  copy->has_directory = false;
  set_received(*copy, "");
  copy->snapshots.reset({});
  context_.host.unlock_local(adoption_lock(*copy));
  context_.host.unlock_local(diverged_lock(*copy));
  // Another copy may have the name by now, and then the engine's volume is that one's.
  if (const CopyPtr named = context_.copies.find_by_name(name); !named || named == copy)
    context_.host.unpublish(name);
  if (!copy->saved_text.empty()) CO_TRYV(co_await context_.copies.update(copy, forget_data));
  co_return Result<>{};
}

}  // namespace panal
