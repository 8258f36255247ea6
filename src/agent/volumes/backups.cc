#include "agent/volumes/backups.h"

#include <algorithm>
#include <list>

#include "agent/volumes/damage.h"
#include "agent/volumes/problems.h"
#include "base/log.h"
#include "base/text.h"

namespace panal {

static constexpr Duration kEmptyVolumePoll = 10s;
// For this long, a new volume points to the backups of an earlier one.
static constexpr Duration kNewVolumeAge = 7 * 24h;
static constexpr size_t kBackupReadBytes = 1 << 20;

struct VolumeBackups::Archive {
  CopyPtr copy;
  std::string path;
  std::string tree = {};
  BackupLabel label = {};
};

BackupLabel VolumeBackups::label(const VolumeCopy& copy, DataVersion version, WallTime time) const {
  return {context_.swarm.cluster_id, copy.id(), copy.volume.name, time, std::move(version)};
}

Task<Result<std::vector<BackupFile>>> VolumeBackups::list(CopyPtr copy) {
  const std::string dir = copy->volume.options.backup_directory;
  if (dir.empty()) co_return fail(Code::kConflict, "volume " + copy->volume.name + " has no option backup");
  const auto list_names = [&] { return context_.files.list(dir); };
  CO_TRY(auto names, co_await blocking(context_.loop, list_names, Lane::kRemote));
  std::ranges::sort(names);
  const Term term = copy->term;
  std::vector<BackupFile> files;
  for (const std::string& name : names) {
    if (!is_backup_name(name, copy->volume.name)) continue;
    // A file that cannot be read counts as unlabeled, so it stays.
    const auto text = co_await context_.streams.read_backup_label(dir + "/" + name, term);
    if (term->is_cancelled()) co_return fail(Code::kCancelled, "the role has changed");
    files.push_back({name, decode_backup_label(text.value_or(""))});
  }
  co_return files;
}

Task<Result<Source>> VolumeBackups::open(CopyPtr copy, std::string file) {
  const std::string dir = copy->volume.options.backup_directory;
  if (dir.empty()) co_return fail(Code::kConflict, "volume " + copy->volume.name + " has no option backup");
  if (file.contains('/') || file.contains('\0'))
    co_return fail(Code::kInvalid, "name a file in the backup directory " + dir + ", without a path");
  const auto open_file = [&] { return context_.files.open_to_read(dir + "/" + file); };
  CO_TRY(const auto reader, co_await blocking(context_.loop, open_file, Lane::kRemote));
  const auto read_chunk = [reader, offset = std::make_shared<uint64_t>(0)] {
    auto chunk = reader->read(*offset, kBackupReadBytes);
    if (chunk) *offset += chunk->size();
    return chunk;
  };
  co_return Source([this, read_chunk] { return blocking(context_.loop, read_chunk, Lane::kRemote); });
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

// An archive without data would count for its whole period. Returns false if the term or the options have
// changed meanwhile.
Task<Result<bool>> VolumeBackups::wait_for_files(CopyPtr copy, Term term) {
  const VolumeOptions options = copy->volume.options;
  while (!term->is_cancelled() && copy->volume.options == options) {
    CO_TRY(const VolumeUsage usage, co_await context_.pool.usage(copy->id()));
    if (usage.file_count > 0) co_return true;
    set_outcome(context_, *copy, "backup", {});
    if (!term->is_cancelled())
      (void)co_await copy->changed.wait(context_.loop, std::min(kEmptyVolumePoll, options.interval));
  }
  co_return false;
}

Task<Result<>> VolumeBackups::run_rule(CopyPtr copy, RetentionRule rule, Term term) {
  for (bool has_files = false; !has_files;) {
    if (term->is_cancelled() || std::ranges::count(copy->volume.options.backup_keep, rule) == 0)
      co_return Result<>{};
    CO_TRY(const auto files, co_await list(copy));
    update_companions(context_, *copy);
    update_hint(*copy, files);
    CO_TRY(has_files, co_await wait_for_files(copy, term));
  }
  update_companions(context_, *copy);
  Group group = find_ready_group(context_.copies, copy, Members::kProtected);
  std::erase_if(group, [&](const CopyPtr& member) {
    return member != copy &&
           std::ranges::count(member->volume.options.backup_keep, rule.name, &RetentionRule::name) == 0;
  });
  const GroupLock lock = co_await lock_group(context_.loop, group, &VolumeCopy::backup_mutex);
  const WallTime now = context_.loop.wall_now();
  CO_TRYV(co_await write_group(copy, std::move(group), rule, now));
  co_return co_await expire(copy, rule, now);
}

static const BackupFile* find_own(const std::vector<BackupFile>& files, const VolumeCopy& copy,
                                  const std::string& stem) {
  const auto own = std::ranges::find_if(files, [&](const BackupFile& file) {
    return file.name.starts_with(stem) && is_own_backup(file.label, copy.id(), copy.version());
  });
  return own == files.end() ? nullptr : &*own;
}

// Returns the path for the period's backup, or an empty string if it exists or the volume has no files.
Task<Result<std::string>> VolumeBackups::find_due_path(CopyPtr copy, RetentionRule rule, WallTime now) {
  const std::string dir = copy->volume.options.backup_directory;
  CO_TRY(const auto files, co_await list(copy));
  const std::string stem = backup_stem(copy->volume.name, rule, now);
  if (find_own(files, *copy, stem)) co_return "";
  CO_TRY(const VolumeUsage usage, co_await context_.pool.usage(copy->id()));
  co_return usage.file_count == 0 ? "" : dir + "/" + unused_backup_name(files, stem, copy->id());
}

// Only the error of `copy` counts. Another member repeats a failed backup in its own job, and reports it
// there.
Task<Result<>> VolumeBackups::write_group(CopyPtr copy, Group group, RetentionRule rule, WallTime now) {
  CO_TRY(const std::string path, co_await find_due_path(copy, rule, now));
  if (path.empty()) co_return Result<>{};
  std::vector<Archive> archives = {{copy, path}};
  for (const CopyPtr& member : group) {
    if (member == copy) continue;
    const auto member_path = co_await find_due_path(member, rule, now);
    if (member_path && !member_path->empty()) archives.push_back({member, *member_path});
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
  co_return written;
}

Task<Result<>> VolumeBackups::write(const Archive& archive) {
  const CopyPtr& copy = archive.copy;
  const VolumeTree tree = context_.pool.snapshot_tree(copy->id(), archive.tree);
  CO_TRY(const BackupResult result,
         co_await context_.streams.backup_to_file(copy->id(), tree, archive.path, copy->term,
                                                  encode_backup_label(archive.label)));
  if (const auto intact = co_await check_backup_source(context_, copy, result); !intact) {
    // The archive is better than none, but must not push an intact one out.
    const std::string aside = archive.path.substr(0, archive.path.rfind('/') + 1) + copy->volume.name +
                              "-damaged-" + copy->id() + ".tar.zst";
    const auto move_aside = [&] { return context_.files.rename(archive.path, aside); };
    CO_TRYV(co_await blocking(context_.loop, move_aside, Lane::kRemote));
    co_return intact;
  }
  context_.host.emit_event(copy->volume.name, "backup", {{"file", archive.path}});
  co_return Result<>{};
}

// Records the period's backup, and only if that exists removes older ones.
Task<Result<>> VolumeBackups::expire(CopyPtr copy, RetentionRule rule, WallTime now) {
  const std::string dir = copy->volume.options.backup_directory;
  CO_TRY(const auto files, co_await list(copy));
  const BackupFile* current = find_own(files, *copy, backup_stem(copy->volume.name, rule, now));
  if (!current) co_return fail(Code::kConflict, "the volume has no files, or its archive has disappeared");
  CO_TRYV(co_await context_.copies.update(copy, [&](CopyRecord& record) {
    record.last_backup = std::max(record.last_backup, current->label.time);
  }));
  context_.copies.notify(*copy);
  for (const std::string& expired : expired_backups(files, copy->volume, copy->version(), rule)) {
    const auto remove = [&] { return context_.files.remove(dir + "/" + expired); };
    if (expired != current->name) CO_TRYV(co_await blocking(context_.loop, remove, Lane::kRemote));
  }
  co_return Result<>{};
}

}  // namespace panal
