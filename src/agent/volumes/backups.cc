#include "agent/volumes/backups.h"

#include <algorithm>
#include <list>

#include "agent/volumes/problems.h"
#include "base/log.h"
#include "base/text.h"

namespace panal {

// A file server may have to wake up first.
static constexpr Duration kListingTimeout = 1min;
// For this long, a new volume points to the backups of an earlier one.
static constexpr Duration kNewVolumeAge = 7 * 24h;
static constexpr size_t kBackupReadBytes = 1 << 20;

struct VolumeBackups::Archive {
  CopyPtr copy;
  std::string dir, name;
  std::string tree = {};
  BackupLabel label = {};
};

struct VolumeBackups::Listing {
  Result<std::vector<std::string>> names;  // The thread pool owns it until `is_done`.
  bool is_done = false;
  Event done;
};

// A call to a dead file server never returns. It must neither stop the caller nor take one thread after
// another, so each directory has one listing at a time, which may outlive its caller.
Task<Result<std::vector<std::string>>> VolumeBackups::list_names(std::string dir) {
  Loop& loop = context_.loop;
  const MonoTime deadline = loop.now() + kListingTimeout;
  const auto own = std::make_shared<Listing>();
  const auto read = [&files = context_.files, dir, own] { own->names = files.list(dir); };
  const auto finish = [&loop, own] {
    own->is_done = true;
    own->done.notify(loop);
  };
  while (!own->is_done) {
    if (loop.now() >= deadline) co_return fail(Code::kTimeout, "the directory " + dir + " does not respond");
    std::erase_if(listings_, [](const auto& entry) { return entry.second->is_done; });
    if (listings_.try_emplace(dir, own).second) loop.offload(read, finish, Lane::kShare);
    const auto running = listings_.at(dir);
    (void)co_await running->done.wait(loop, deadline - loop.now());
  }
  co_return std::move(own->names);
}

BackupLabel VolumeBackups::label(const VolumeCopy& copy, DataVersion version, WallTime time) const {
  return {context_.swarm.cluster_id, copy.id(), copy.volume.name, time, std::move(version)};
}

Task<Result<std::vector<BackupFile>>> VolumeBackups::list(CopyPtr copy) {
  const std::string dir = copy->volume.options.backup_directory;
  if (dir.empty()) co_return fail(Code::kConflict, "volume " + copy->volume.name + " has no option backup");
  CO_TRY(auto names, co_await list_names(dir));
  std::ranges::sort(names);
  const Term term = copy->term;
  std::vector<BackupFile> files;
  for (const std::string& name : names) {
    if (!is_backup_name(name, copy->volume.name)) continue;
    BackupLabel found = co_await read_label(dir + "/" + name, term);
    files.push_back({name, std::move(found)});
    if (term->is_cancelled()) co_return fail(Code::kCancelled, "the role has changed");
  }
  co_return files;
}

Task<BackupLabel> VolumeBackups::read_label(std::string path, Term term) {
  const auto text = co_await context_.streams.read_backup_label(std::move(path), std::move(term));
  co_return decode_backup_label(text.value_or(""));
}

Task<Result<Source>> VolumeBackups::open(CopyPtr copy, std::string file) {
  const std::string dir = copy->volume.options.backup_directory;
  if (dir.empty()) co_return fail(Code::kConflict, "volume " + copy->volume.name + " has no option backup");
  if (file.contains('/') || file.contains('\0'))
    co_return fail(Code::kInvalid, "name a file in the backup directory " + dir + ", without a path");
  if (const auto names = co_await list_names(dir); !names && names.error().code == Code::kTimeout)
    co_return fail(names.error());
  const auto open_file = [&] { return context_.files.open_to_read(dir + "/" + file); };
  CO_TRY(const auto reader, co_await blocking(context_.loop, open_file, Lane::kShare));
  const auto read_chunk = [reader, offset = std::make_shared<uint64_t>(0)] {
    auto chunk = reader->read(*offset, kBackupReadBytes);
    if (chunk) *offset += chunk->size();
    return chunk;
  };
  co_return Source([this, read_chunk] { return blocking(context_.loop, read_chunk, Lane::kShare); });
}

// Reports to the user of a new volume the backups of an earlier one, as after a disaster.
void VolumeBackups::update_hint(VolumeCopy& copy, const std::vector<BackupFile>& files) {
  const ClusterVolume& volume = copy.volume;
  const bool is_new =
      !copy.record.was_restored && context_.loop.wall_now() - volume.meta.created < kNewVolumeAge;
  const BackupFile* found = is_new ? newest_backup_of_namesake(files, volume) : nullptr;
  const std::string file = found ? to_utf8(found->name) : "";
  std::string hint;
  if (found)
    hint = volume.options.backup_directory +
           " has backups of an earlier volume of this name, which are kept" +
           (copy.primary.companions.empty() ? "" : "; stop the service until all its volumes are restored") +
           "; unless \"panal volume removed\" lists that volume, restore the newest with: " +
           "panal volume restore --backup " + file + " " + volume.name;
  if (std::exchange(copy.primary.backup_hint, hint) == hint) return;
  context_.copies.notify(copy);
  if (!found) return;
  log::warn("found backups of another volume of the same name", {{"volume", volume.name}, {"file", file}});
  context_.host.emit_event(volume.name, "backups-found", {{"file", file}});
}

// An archive without data would count for its whole period.
Task<Result<bool>> VolumeBackups::has_files(CopyPtr copy) {
  CO_TRY(const VolumeUsage usage, co_await context_.pool.usage(copy->id()));
  co_return usage.file_count > 0;
}

// Returns whether anything has changed since the rule's last complete run. It opens no archive.
Task<Result<bool>> VolumeBackups::is_rule_due(CopyPtr copy, RetentionRule rule) {
  const auto found = copy->primary.backups.find(rule.name);
  if (found == copy->primary.backups.end()) co_return true;
  const LastBackup last = found->second;
  if (last.directory != copy->volume.options.backup_directory) co_return true;
  if (last.file.empty()) co_return co_await has_files(copy);
  if (!last.file.starts_with(backup_stem(copy->volume.name, rule, context_.loop.wall_now()))) co_return true;
  CO_TRY(const auto names, co_await list_names(last.directory));
  if (std::ranges::count(names, last.file) > 0) co_return false;
  // The volume is degraded until it has a new archive.
  if (copy->is_primary())
    set_outcome(context_, *copy, "backup",
                fail(Code::kNotFound, last.directory + "/" + to_utf8(last.file) + " has disappeared"));
  co_return true;
}

static const BackupFile* find_own(const std::vector<BackupFile>& files, const VolumeCopy& copy,
                                  const std::string& stem) {
  const auto own = std::ranges::find_if(files, [&](const BackupFile& file) {
    return file.name.starts_with(stem) && is_own_backup(file.label, copy.id(), copy.version());
  });
  return own == files.end() ? nullptr : &*own;
}

Task<Result<>> VolumeBackups::run_rule(CopyPtr copy, RetentionRule rule, Term term) {
  CO_TRY(const bool is_due, co_await is_rule_due(copy, rule));
  if (!is_due || term->is_cancelled()) co_return Result<>{};
  copy->primary.backups.erase(rule.name);
  update_companions(context_, *copy);
  Group group = find_ready_group(context_.copies, copy, Members::kProtected);
  std::erase_if(group, [&](const CopyPtr& member) {
    return member != copy &&
           std::ranges::count(member->volume.options.backup_keep, rule.name, &RetentionRule::name) == 0;
  });
  const GroupLock lock = co_await lock_group(context_.loop, group, &VolumeCopy::backup_mutex);
  const WallTime now = context_.loop.wall_now();
  const std::string dir = copy->volume.options.backup_directory;
  CO_TRY(auto files, co_await list(copy));
  if (term->is_cancelled()) co_return Result<>{};
  update_hint(*copy, files);

  const std::string stem = backup_stem(copy->volume.name, rule, now);
  BackupFile current;
  if (const BackupFile* own = find_own(files, *copy, stem)) {
    current = *own;
  } else {
    CO_TRY(const bool has_data, co_await has_files(copy));
    if (has_data) {
      Archive archive{copy, dir, unused_backup_name(files, stem, copy->id())};
      CO_TRY(current, co_await write_group(std::move(archive), std::move(group), rule, now));
      files.push_back(current);
    }
  }
  if (!current.name.empty()) CO_TRYV(co_await expire(copy, rule, dir, std::move(files), current));
  if (!term->is_cancelled()) copy->primary.backups[rule.name] = {dir, current.name};
  co_return Result<>{};
}

// Returns nullopt if the period's backup exists or the volume has no files.
Task<Result<std::optional<VolumeBackups::Archive>>> VolumeBackups::plan_archive(CopyPtr copy,
                                                                                RetentionRule rule,
                                                                                WallTime now) {
  const std::string dir = copy->volume.options.backup_directory;
  CO_TRY(const auto files, co_await list(copy));
  const std::string stem = backup_stem(copy->volume.name, rule, now);
  if (find_own(files, *copy, stem)) co_return std::nullopt;
  CO_TRY(const bool has_data, co_await has_files(copy));
  if (!has_data) co_return std::nullopt;
  co_return Archive{copy, dir, unused_backup_name(files, stem, copy->id())};
}

// Only the error of `own` counts. Another member repeats a failed backup in its own job, and reports it
// there.
Task<Result<BackupFile>> VolumeBackups::write_group(Archive own, Group group, RetentionRule rule,
                                                    WallTime now) {
  const CopyPtr copy = own.copy;
  std::vector<Archive> archives = {std::move(own)};
  for (const CopyPtr& member : group) {
    if (member == copy) continue;
    const std::optional<Archive> planned = (co_await plan_archive(member, rule, now)).value_or(std::nullopt);
    if (planned) archives.push_back(*planned);
  }

  std::list<SnapshotSet::Pin> pins;
  const auto pin_all = [&](Group) -> Task<Result<>> {
    for (Archive& archive : archives) {
      VolumeCopy& member = *archive.copy;
      archive.tree = member.snapshots.find(member.version().snapshot);
      archive.label = label(member, member.version(), member.synced_at());
      pins.emplace_back(member.snapshots, archive.tree);
    }
    co_return Result<>{};
  };
  CO_TRYV(co_await snapshots_.take(copy, {.then = pin_all}));
  const Result<> written = co_await write(archives.front());
  for (size_t i = 1; i < archives.size(); ++i)
    if (archives[i].copy->is_primary()) (void)co_await write(archives[i]);
  CO_TRYV(written);
  co_return BackupFile{archives.front().name, archives.front().label};
}

Task<Result<>> VolumeBackups::write(const Archive& archive) {
  const CopyPtr& copy = archive.copy;
  const std::string path = archive.dir + "/" + archive.name;
  const VolumeTree tree = context_.pool.snapshot_tree(copy->id(), archive.tree);
  CO_TRY(const BackupResult result,
         co_await context_.streams.backup_to_file(copy->id(), tree, path, copy->term,
                                                  encode_backup_label(archive.label)));
  if (const auto intact = co_await check_backup_source(context_, copy, result); !intact) {
    // The archive is better than none, but must not push an intact one out.
    const std::string aside = archive.dir + "/" + copy->volume.name + "-damaged-" + copy->id() + ".tar.zst";
    const auto move_aside = [&] { return context_.files.rename(path, aside); };
    CO_TRYV(co_await blocking(context_.loop, move_aside, Lane::kShare));
    co_return intact;
  }
  context_.host.emit_event(copy->volume.name, "backup", {{"file", path}});
  co_return Result<>{};
}

// Records `current`, the period's backup among the `files` of `dir`, and removes the expired ones.
Task<Result<>> VolumeBackups::expire(CopyPtr copy, RetentionRule rule, std::string dir,
                                     std::vector<BackupFile> files, BackupFile current) {
  CO_TRYV(co_await context_.copies.update(copy, [&](CopyRecord& record) {
    record.last_backup = std::max(record.last_backup, current.label.time);
  }));
  context_.copies.notify(*copy);
  for (const std::string& expired : expired_backups(files, copy->volume, copy->version(), rule)) {
    const auto remove = [&] { return context_.files.remove(dir + "/" + expired); };
    if (expired != current.name) CO_TRYV(co_await blocking(context_.loop, remove, Lane::kShare));
  }
  co_return Result<>{};
}

}  // namespace panal
