#include "agent/volumes/commands.h"

#include <algorithm>

#include "agent/volumes/lineage.h"
#include "agent/volumes/problems.h"
#include "agent/volumes/retention.h"
#include "base/text.h"

namespace panal {

using CommandKind = VolumeCommand::Kind;

// A snapshot command waits this long for each replica. A slower one gets the snapshot later.
static constexpr Duration kReplicaWait = 30s;
// The pool's volume that holds the temporary files of an export.
static constexpr const char* kExportVolumeId = "export";

BackupInfo describe_backup(const BackupLabel& label) {
  return {.swarm_id = label.swarm_id,
          .volume_id = label.volume_id,
          .volume_name = label.volume_name,
          .time = label.time};
}

static Result<KeptSnapshot> find_named(const VolumeCopy& copy, const std::string& name) {
  const auto it = std::ranges::find(copy.record.named, name, &KeptSnapshot::name);
  if (it != copy.record.named.end()) return *it;
  return fail(Code::kNotFound, "volume " + copy.volume.name + " has no snapshot named " + name);
}

static SnapshotPlan::Hooks hooks_of(const VolumeCommand& command) {
  return command.skips_hooks ? SnapshotPlan::Hooks::kSkip : SnapshotPlan::Hooks::kRequire;
}

Task<Result<CommandOutput>> VolumeCommands::run(CopyPtr copy, VolumeCommand command, Source input,
                                                Sink output) {
  CommandOutput result;
  if (copy->is_primary()) update_companions(context_, *copy);
  for (const CopyPtr& member : find_group(context_.copies, copy, Members::kAll))
    if (member != copy) result.companions.push_back(member->volume.name);
  switch (command.kind) {
    case CommandKind::kSnapshot:
    case CommandKind::kSnapshotGroup: {
      CO_TRY(NamedSnapshot taken, co_await snapshot(copy, command));
      result.snapshots.push_back(std::move(taken));
      break;
    }
    case CommandKind::kListSnapshots: {
      CO_TRY(result.snapshots, co_await list_snapshots(copy));
      break;
    }
    case CommandKind::kRemoveSnapshot:
    case CommandKind::kRemoveGroupSnapshot:
      CO_TRYV(co_await remove_snapshot(copy, command));
      break;
    case CommandKind::kBackup:
      CO_TRYV(co_await back_up(copy, command, std::move(output)));
      break;
    case CommandKind::kListBackups: {
      CO_TRY(result.backups, co_await list_backups(copy));
      break;
    }
    case CommandKind::kVerify: {
      using Mode = SendOptions::Mode;
      const Mode mode = command.trusts_primary ? Mode::kVerifyTrustingSender : Mode::kVerify;
      CO_TRY(result.checks, co_await schedules_.verify(copy, mode));
      break;
    }
    case CommandKind::kRestoreSnapshot:
    case CommandKind::kRestoreGroup:
    case CommandKind::kRestoreLocal:
    case CommandKind::kRestoreBackup:
    case CommandKind::kRestoreStored: {
      CO_TRY(result.saved_as, co_await restore(copy, command, std::move(input)));
      if (command.kind != CommandKind::kRestoreStored) break;
      const BackupLabel label = co_await backups_.read_label(
          copy->volume.options.backup_directory + "/" + command.name, copy->term);
      if (!label.volume_id.empty() && label.volume_id != copy->id())
        result.backups.push_back(describe_backup(label));
      break;
    }
    case CommandKind::kExportLocal:
      co_return fail(Code::kInvalid, "an export is not a command for a cluster volume");
  }
  co_return result;
}

// Takes a named snapshot, and waits a while for each replica to receive it.
Task<Result<NamedSnapshot>> VolumeCommands::snapshot(CopyPtr copy, VolumeCommand command) {
  std::string name = command.name;
  if (!name.empty() && !is_valid_snapshot_name(name))
    co_return fail(Code::kInvalid, "invalid snapshot name \"" + name +
                                       "\": use at most 128 letters, digits and \"_.-\", and start with a "
                                       "letter or digit");
  const bool is_for_group = command.kind == CommandKind::kSnapshotGroup;
  Group targets = {copy};
  const auto name_targets = [&](Group group) -> Task<Result<>> {
    if (is_for_group) targets = std::move(group);
    if (name.empty())
      name = unused_snapshot_name(targets, "snapshot-" + minute_stamp(context_.loop.wall_now()));
    for (const CopyPtr& target : targets) {
      CO_TRYV(check_not_busy(*target));
      CO_TRYV(check_can_name(*target, name));
    }
    for (const CopyPtr& target : targets) CO_TRYV(co_await snapshots_.name_latest(target, name, /*rule=*/""));
    co_return Result<>{};
  };
  CO_TRYV(co_await snapshots_.take(
      copy, {hooks_of(command), is_for_group ? Members::kAll : Members::kProtected, name_targets}));
  CO_TRY(const KeptSnapshot kept, find_named(*copy, name));

  for (const CopyPtr& target : targets) {
    context_.host.emit_event(target->volume.name, "snapshot", {{"snapshot", name}});
    const auto links = target->primary.links;
    // A replica that fails does not fail the command. The volume's status shows its error.
    for (const auto& [node_id, link] : links)
      (void)co_await sender_.wait_for_attempt(target, link, link->requested, kReplicaWait);
  }
  co_return NamedSnapshot{kept.name, kept.time};
}

Task<Result<std::vector<NamedSnapshot>>> VolumeCommands::list_snapshots(CopyPtr copy) {
  // The list is needed most when the pool is in trouble, so it may lack the sizes.
  SnapshotUsage usage = (co_await snapshots_.measure(copy)).value_or(SnapshotUsage{});
  std::vector<NamedSnapshot> snapshots;
  snapshots.reserve(copy->record.named.size());
  for (const KeptSnapshot& kept : copy->record.named)
    snapshots.push_back({kept.name, kept.time, static_cast<uint64_t>(usage.bytes_by_name[tree_name(kept)])});
  co_return snapshots;
}

Task<Result<>> VolumeCommands::remove_snapshot(CopyPtr copy, VolumeCommand command) {
  CO_TRY(const KeptSnapshot removed, find_named(*copy, command.name));
  const Group targets = command.kind == CommandKind::kRemoveGroupSnapshot
                            ? find_ready_group(context_.copies, copy, Members::kAll)
                            : Group{copy};
  for (const CopyPtr& target : targets)
    if (const auto own = find_named(*target, command.name); own && own->time == removed.time)
      CO_TRYV(co_await snapshots_.remove_named(target, std::vector(1, command.name)));
  co_return Result<>{};
}

// Writes an archive of the named snapshot, or of the current data if the name is empty.
Task<Result<>> VolumeCommands::back_up(CopyPtr copy, VolumeCommand command, Sink output) {
  if (!command.name.empty()) {
    CO_TRY(const KeptSnapshot kept, find_named(*copy, command.name));
    const DataVersion version = earlier_version(copy->version(), kept.id, kept.time);
    CO_TRY(const BackupResult result,
           co_await write_archive(copy, tree_name(kept), backups_.label(*copy, version, kept.time), output));
    if (result.damaged.count == 0) co_return Result<>{};
    co_return co_await check_backup_source(context_, copy, result);
  }
  if (copy->role() == VolumeRole::kReplica) co_return co_await back_up_replica(copy, std::move(output));
  if (!snapshots_.check_supported()) co_return co_await back_up_directory(copy, std::move(output));

  CO_TRYV(co_await snapshots_.take(copy, {.hooks = hooks_of(command)}));
  CO_TRY(const BackupResult result,
         co_await write_archive(copy, copy->snapshots.find(copy->version().snapshot),
                                backups_.label(*copy, copy->version(), copy->synced_at()), output));
  co_return co_await check_backup_source(context_, copy, result);
}

Task<Result<BackupResult>> VolumeCommands::write_archive(CopyPtr copy, std::string tree, BackupLabel label,
                                                         Sink output) {
  const SnapshotSet::Pin pin(copy->snapshots, tree);
  co_return co_await context_.streams.backup(copy->id(), context_.pool.snapshot_tree(copy->id(), tree),
                                             std::move(output), copy->term,
                                             encode_backup_label(std::move(label)));
}

// Without snapshots, the backup reads the data directory itself, so nothing may write to it meanwhile.
Task<Result<>> VolumeCommands::back_up_directory(CopyPtr copy, Sink output) {
  const std::string& id = copy->id();
  CO_TRYV(check_not_busy(*copy));
  if (!context_.host.users(id).empty())
    co_return fail(
        wrap("stop the containers that use the volume first", snapshots_.check_supported().error()));
  copy->primary.busy_reason = "a backup is reading it";
  const std::string label =
      encode_backup_label(backups_.label(*copy, copy->version(), context_.loop.wall_now()));
  const auto written =
      co_await context_.streams.backup(id, context_.pool.live_tree(id), output, copy->term, label);
  copy->primary.busy_reason.clear();
  context_.copies.notify(*copy);
  CO_TRYV(written);
  co_return Result<>{};
}

// Writes the data that a failover to this node would start with.
Task<Result<>> VolumeCommands::back_up_replica(CopyPtr copy, Sink output) {
  auto lock = co_await copy->mutex.lock(context_.loop);
  const DataVersion version = common_version(context_.copies, *copy);
  if (copy->role() != VolumeRole::kReplica || !version.is_promotable)
    co_return fail(Code::kConflict, "the replica of volume " + copy->volume.name + " is not complete");
  const std::string tree = tree_name(version.snapshot);
  CO_TRYV(co_await snapshots_.keep_received(copy, tree));
  lock.release();
  const auto written =
      co_await write_archive(copy, tree, backups_.label(*copy, version, version.time), output);
  const auto prune_lock = co_await copy->mutex.lock(context_.loop);
  if (copy->role() == VolumeRole::kReplica) co_await snapshots_.prune(copy);
  CO_TRYV(written);
  co_return co_await check_backup_source(context_, copy, *written);
}

Task<Result<std::vector<BackupInfo>>> VolumeCommands::list_backups(CopyPtr copy) {
  CO_TRY(const auto files, co_await backups_.list(copy));
  std::vector<BackupInfo> backups;
  for (const BackupFile& file : files) {
    BackupInfo& info = backups.emplace_back(describe_backup(file.label));
    info.file = to_utf8(file.name);
    info.is_own = is_own_backup(file.label, copy->id(), copy->version());
  }
  co_return backups;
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

// Returns the name under which the previous data is saved.
Task<Result<std::string>> VolumeCommands::restore(CopyPtr copy, VolumeCommand command, Source input) {
  Group targets = {copy};
  if (command.kind == CommandKind::kRestoreGroup) {
    CO_TRY(const KeptSnapshot wanted, find_named(*copy, command.name));
    targets = find_group(context_.copies, copy, Members::kAll);
    for (const CopyPtr& target : targets) {
      CO_TRY(const KeptSnapshot own, find_named(*target, command.name));
      if (own.time != wanted.time)
        co_return fail(Code::kConflict, "the snapshots named " + command.name + " of " + copy->volume.name +
                                            " and " + target->volume.name + " were not taken together");
    }
  }
  if (command.kind == CommandKind::kRestoreStored) {
    CO_TRY(input, co_await backups_.open(copy, command.name));
  }
  co_return co_await restores_.restore(std::move(targets), [&](CopyPtr target, std::string dir) {
    return fill_staged(std::move(target), std::move(dir), command, input);
  });
}

// Fills the volume's staging directory from the source of a restore: an archive, a named snapshot or a
// `local` volume.
Task<Result<>> VolumeCommands::fill_staged(CopyPtr copy, std::string dir, VolumeCommand command,
                                           Source input) {
  const std::string& id = copy->id();
  const Term term = copy->term;
  VolumeStreams& streams = context_.streams;
  constexpr auto kStaged = VolumeStreams::Destination::kStaged;
  if (command.kind == CommandKind::kRestoreBackup || command.kind == CommandKind::kRestoreStored) {
    CO_TRYV(co_await streams.restore(dir, std::move(input), term));
    co_return Result<>{};
  }
  if (command.kind != CommandKind::kRestoreLocal) {
    CO_TRY(const KeptSnapshot kept, find_named(*copy, command.name));
    const std::string tree = tree_name(kept);
    const SnapshotSet::Pin pin(copy->snapshots, tree);
    co_return co_await streams.copy_tree(id, context_.pool.snapshot_tree(id, tree), dir, kStaged, term);
  }
  VolumeTree tree;
  const LocalVolumeLock source{command.name, "restore " + id};
  CO_TRY(tree.live_dir, context_.host.lock_local(source));
  auto copied = co_await streams.copy_tree(id, tree, dir, kStaged, term);
  context_.host.unlock_local(source);
  co_return copied;
}

}  // namespace panal
