#include "agent/volumes/commands.h"

#include <algorithm>

#include "agent/volumes/retention.h"
#include "base/log.h"

namespace panal {

using CommandKind = VolumeCommand::Kind;

// A snapshot command waits this long for each replica. A slower one gets the snapshot later.
static constexpr Duration kReplicaWait = 30s;
// The pool's volume that holds the temporary files of an export.
static constexpr const char* kExportVolumeId = "export";

// Returns the name that the named snapshot has in the pool.
static Result<std::string> find_named_tree(const VolumeCopy& copy, const std::string& name) {
  const auto it = std::ranges::find(copy.record.named, name, &KeptSnapshot::name);
  if (it != copy.record.named.end()) return tree_name(*it);
  return fail(Code::kNotFound, "volume " + copy.volume.name + " has no snapshot named " + name);
}

static std::string unused_snapshot_name(const VolumeCopy& copy, const std::string& name) {
  return unused_name(name,
                     [&copy](const std::string& other) { return find_named_tree(copy, other).has_value(); });
}

// Fails unless the copy is a ready primary that no move and no other command needs to itself. It does not
// check for containers.
static Result<> check_not_busy(const VolumeCopy& copy) {
  if (!copy.is_primary()) return not_primary_error(copy);
  if (!copy.is_sealed() && copy.primary.busy_reason.empty()) return {};
  return fail(Code::kConflict,
              "volume " + copy.volume.name + " is busy: " +
                  (copy.is_sealed() ? "it is being moved to another node" : copy.primary.busy_reason));
}

Task<Result<CommandOutput>> VolumeCommands::run(CopyPtr copy, VolumeCommand command, Source input,
                                                Sink output) {
  CommandOutput result;
  switch (command.kind) {
    case CommandKind::kSnapshot: {
      CO_TRY(NamedSnapshot taken, co_await snapshot(copy, command.name));
      result.snapshots.push_back(std::move(taken));
      break;
    }
    case CommandKind::kListSnapshots:
      for (const KeptSnapshot& kept : copy->record.named) result.snapshots.push_back({kept.name, kept.time});
      break;
    case CommandKind::kRemoveSnapshot:
      CO_TRYV(find_named_tree(*copy, command.name));
      CO_TRYV(co_await snapshots_.remove_named(copy, std::vector(1, command.name)));
      break;
    case CommandKind::kBackup:
      CO_TRYV(co_await back_up(copy, command.name, std::move(output)));
      break;
    case CommandKind::kVerify: {
      CO_TRY(result.checks, co_await schedules_.verify(copy));
      break;
    }
    case CommandKind::kRestoreSnapshot:
    case CommandKind::kRestoreLocal:
    case CommandKind::kRestoreBackup: {
      CO_TRY(result.saved_as, co_await restore(copy, command, std::move(input)));
      break;
    }
    case CommandKind::kExportLocal:
      co_return fail(Code::kInvalid, "an export is not a command for a cluster volume");
  }
  co_return result;
}

// Takes a named snapshot, and waits a while for each replica to receive it. An empty name is derived from the
// time.
Task<Result<NamedSnapshot>> VolumeCommands::snapshot(CopyPtr copy, std::string name) {
  if (!name.empty() && !is_valid_snapshot_name(name))
    co_return fail(Code::kInvalid, "invalid snapshot name \"" + name +
                                       "\": use at most 128 letters, digits and \"_.-\", and start with a "
                                       "letter or digit");
  CO_TRYV(co_await snapshots_.take(copy));
  auto lock = co_await copy->mutex.lock(context_.loop);
  CO_TRYV(check_not_busy(*copy));
  if (name.empty()) name = unused_snapshot_name(*copy, "snapshot-" + minute_stamp(context_.loop.wall_now()));
  CO_TRY(const KeptSnapshot kept, co_await snapshots_.name_latest(copy, std::move(name), /*rule=*/""));
  lock.release();
  context_.host.emit_event(copy->volume.name, "snapshot", {{"snapshot", kept.name}});

  const auto links = copy->primary.links;
  // A replica that fails does not fail the command. The volume's status shows its error.
  for (const auto& [node_id, link] : links)
    (void)co_await sender_.wait_for_attempt(copy, link, link->requested, kReplicaWait);
  co_return NamedSnapshot{kept.name, kept.time};
}

// Writes an archive of the named snapshot, or of the current data if `name` is empty.
Task<Result<>> VolumeCommands::back_up(CopyPtr copy, std::string name, Sink output) {
  const std::string& id = copy->id();
  // Without snapshots, the backup reads the data directory itself, so nothing may write to it meanwhile.
  if (const auto supported = snapshots_.check_supported(); !supported && name.empty()) {
    CO_TRYV(check_not_busy(*copy));
    if (!context_.host.users(id).empty())
      co_return fail(wrap("stop the containers that use the volume first", supported.error()));
    copy->primary.busy_reason = "a backup is reading it";
    const auto written =
        co_await context_.streams.backup(id, context_.pool.live_tree(id), output, copy->term);
    copy->primary.busy_reason.clear();
    context_.copies.notify(*copy);
    CO_TRYV(written);
    co_return Result<>{};
  }

  if (name.empty()) CO_TRYV(co_await snapshots_.take(copy));
  CO_TRY(const std::string tree,
         name.empty() ? copy->snapshots.find(copy->version().snapshot) : find_named_tree(*copy, name));
  const SnapshotSet::Pin pin(copy->snapshots, tree);
  CO_TRYV(co_await context_.streams.backup(id, context_.pool.snapshot_tree(id, tree), output, copy->term));
  co_return Result<>{};
}

Task<Result<>> VolumeCommands::export_local(std::string name, Sink output) {
  const auto lock = co_await export_mutex_.lock(context_.loop);
  const LocalVolumeLock source{std::move(name), kExportVolumeId};
  CO_TRY(const std::string dir, context_.host.lock_local(source));
  Result<> result = co_await context_.pool.create(kExportVolumeId);
  if (result) {
    const VolumeTree tree{{}, {}, dir};
    if (const auto written =
            co_await context_.streams.backup(kExportVolumeId, tree, output, /*cancel=*/nullptr);
        !written)
      result = fail(written.error());
  }
  context_.host.unlock_local(source);
  // A failure is ignored, because the volume is empty and the next export removes it.
  (void)co_await context_.pool.remove(kExportVolumeId);
  co_return result;
}

// Replaces the volume's data with that of the command's source. Returns the name under which the previous
// data is saved.
Task<Result<std::string>> VolumeCommands::restore(CopyPtr copy, VolumeCommand command, Source input) {
  CO_TRYV(check_not_busy(*copy));
  if (copy->staging_mutex.locked())
    co_return fail(Code::kConflict, "volume " + copy->volume.name + " is already being restored");
  const auto staging = co_await copy->staging_mutex.lock(context_.loop);
  const Term term = copy->term;

  const Result<> filled = co_await fill_staged(copy, std::move(command), std::move(input), term);
  Result<std::string> saved_as;
  if (filled)
    saved_as = co_await replace_data(copy, term);
  else
    saved_as = fail(filled.error());
  if (!saved_as)
    (void)co_await context_.pool.discard_staged(copy->id());  // the next stage() also discards it
  co_return saved_as;
}

// Fills the volume's staging directory from the source of a restore: an archive, a named snapshot or a
// `local` volume.
Task<Result<>> VolumeCommands::fill_staged(CopyPtr copy, VolumeCommand command, Source input, Term term) {
  const std::string& id = copy->id();
  VolumeStreams& streams = context_.streams;
  constexpr auto kStaged = VolumeStreams::Destination::kStaged;
  CO_TRY(const std::string dir, co_await context_.pool.stage(id));
  if (command.kind == CommandKind::kRestoreBackup) {
    CO_TRYV(co_await streams.restore(dir, std::move(input), term));
    co_return Result<>{};
  }
  if (command.kind == CommandKind::kRestoreSnapshot) {
    CO_TRY(const std::string tree, find_named_tree(*copy, command.name));
    const SnapshotSet::Pin pin(copy->snapshots, tree);
    co_return co_await streams.copy_tree(id, context_.pool.snapshot_tree(id, tree), dir, kStaged, term);
  }
  // The remaining kind is kRestoreLocal.
  VolumeTree tree;
  const LocalVolumeLock source{command.name, "restore " + id};
  CO_TRY(tree.live_dir, context_.host.lock_local(source));
  auto copied = co_await streams.copy_tree(id, tree, dir, kStaged, term);
  context_.host.unlock_local(source);
  co_return copied;
}

// Stops the volume's containers, saves the current data, replaces it with the staged data, and restarts the
// standalone containers. Returns the name under which the previous data is saved. The leader replaces the
// stopped tasks at once, and the new ones wait until the volume is no longer busy.
Task<Result<std::string>> VolumeCommands::replace_data(CopyPtr copy, Term term) {
  const auto lock = co_await copy->mutex.lock(context_.loop);
  if (term->is_cancelled()) co_return not_primary_error(*copy);
  CO_TRYV(check_not_busy(*copy));
  // The reason refuses new mounts, so the users that save_current_data() stops cannot return too early.
  copy->primary.busy_reason = "it is being restored";
  copy->interrupted.clear();
  for (const VolumeUser& user : context_.host.users(copy->id())) copy->interrupted.insert(user.container_id);

  Result<std::string> saved_as = co_await save_current_data(copy);
  if (saved_as) {
    if (const auto committed = co_await context_.pool.commit_staged(copy->id()); !committed)
      saved_as = fail(committed.error());
    else if (snapshots_.check_supported())  // Replicas need a new snapshot, or a failover would undo this.
      snapshots_.set_outcome(*copy, "snapshot", co_await snapshots_.take_locked(copy));
  }
  copy->primary.busy_reason.clear();
  context_.copies.notify(*copy);
  if (saved_as) {
    log::info("restored a volume", {{"volume", copy->volume.name}, {"previous_data", *saved_as}});
    context_.host.emit_event(copy->volume.name, "restore", {{"saved-as", *saved_as}});
  }
  const std::set<std::string> interrupted = copy->interrupted;
  for (const std::string& container_id : interrupted) co_await context_.host.restart(container_id);
  co_return saved_as;
}

// Stops the volume's containers and preserves its data before a restore. Returns the name of the snapshot
// that keeps the data, or without snapshots that of a `local` volume.
Task<Result<std::string>> VolumeCommands::save_current_data(CopyPtr copy) {
  CO_TRYV(co_await context_.host.stop_users(copy->id()));
  const std::string name = "before-restore-" + minute_stamp(context_.loop.wall_now());
  if (snapshots_.check_supported()) {
    CO_TRYV(co_await snapshots_.take_locked(copy));
    CO_TRY(KeptSnapshot kept,
           co_await snapshots_.name_latest(copy, unused_snapshot_name(*copy, name), /*rule=*/""));
    co_return std::move(kept.name);
  }
  std::string local_name = unused_name(copy->volume.name + "-" + name, [this](const std::string& other) {
    return context_.host.has_other_volume(other);
  });
  CO_TRYV(co_await divergence_.export_data(copy, local_name, Labels{}));
  co_return local_name;
}

}  // namespace panal
