#include "recovery/node/directory_upload.h"

#include <algorithm>

namespace panal {

// The other manifests have the names of their restic snapshots.
static constexpr const char* kNextManifest = "next";

static const ResticSnapshot* find_snapshot_of(const std::vector<ResticSnapshot>& snapshots,
                                              const BackupCopy& copy) {
  if (!is_snapshot_id(copy.snapshot)) return nullptr;
  const auto found = std::ranges::find_if(
      snapshots, [&copy](const ResticSnapshot& snapshot) { return snapshot.id.starts_with(copy.snapshot); });
  return found == snapshots.end() ? nullptr : &*found;
}

bool is_lost_copy(const std::vector<ResticSnapshot>& snapshots, const BackupCopy& copy) {
  return !copy.snapshot.empty() && !find_snapshot_of(snapshots, copy);
}

bool is_worth_copying(const TreeSurvey& survey) {
  constexpr int64_t kSmallTreeBytes = int64_t{4} << 30, kEntryCostBytes = 16 << 10,
                    kMaxCostPerChangedByte = 10;
  const int64_t cost_bytes = survey.size_bytes + survey.entry_count * kEntryCostBytes;
  return cost_bytes <= kSmallTreeBytes || cost_bytes / kMaxCostPerChangedByte <= survey.changed_bytes;
}

bool is_outdated_copy(const BackupCopy& copy, const TreeSurvey& survey) {
  return copy.flaw.empty() ? survey.has_changed : survey.has_changed_entry;
}

bool can_be_live_parent(const std::vector<ResticSnapshot>& snapshots, const BackupCopy& copy) {
  const ResticSnapshot* snapshot = find_snapshot_of(snapshots, copy);
  return snapshot && std::ranges::count(snapshot->tags, kLiveSnapshotTag) > 0;
}

static std::string escape_restic_pattern(std::string_view path) {
  std::string pattern;
  for (const char c : path) {
    if (std::string_view("\\*?[").contains(c)) pattern += '\\';
    pattern += c;
  }
  return pattern;
}

Task<Result<BackupCopy>> DirectoryUpload::add_live(std::string dir, BackupCopy previous) {
  CO_TRY(const auto snapshots, co_await repository_.create_if_missing());
  const bool has_parent = can_be_live_parent(snapshots, previous);
  const bool is_lost = is_lost_copy(snapshots, previous);
  auto copy = co_await add_live_pass(std::move(dir), has_parent ? previous : BackupCopy{});
  if (copy) copy->has_lost_predecessor = is_lost;
  co_return copy;
}

Task<Result<BackupCopy>> DirectoryUpload::add_live_pass(std::string dir, BackupCopy previous) {
  const EarlierPass earlier{.started = previous.time, .was_disturbed = !previous.warning.empty()};
  CO_TRY(const PreparedPass pass, co_await host_.host.prepare_pass(dir, earlier));
  if (!pass.shows_all_changes) previous = {};
  std::vector<std::string> patterns;
  std::ranges::transform(excluded_, std::back_inserter(patterns), escape_restic_pattern);
  CO_TRY(BackupCopy copy,
         co_await repository_.add_live_directory(dir, previous.snapshot, std::move(patterns)));
  copy.time = pass.started;
  if (is_outdated_copy(copy, co_await host_.host.survey(dir, pass.started)))
    copy.warning = kChangedFilesWarning;
  co_return copy;
}

Task<Result<BackupCopy>> DirectoryUpload::add_local_copy(const LocalCopyJob& job) {
  return repository_.add_clone(job.dir + kLocalCopyData, /*parent=*/"");
}

Task<Result<>> DirectoryUpload::keep_manifest(std::string path) {
  CO_TRYV(repository_.check_name());
  CO_TRYV(host_.files.make_dirs(repository_.manifest_dir()));
  co_return co_await host_.host.copy_tree(std::move(path), manifest_path(kNextManifest));
}

Task<Result<BackupCopy>> DirectoryUpload::add_clone(std::string dir, BackupCopy previous) {
  CO_TRY(const auto snapshots, co_await repository_.create_if_missing());
  std::string parent;
  if (find_snapshot_of(snapshots, previous)) {
    const auto is_safe = co_await host_.host.mtimes_show_all_changes(manifest_path(previous.snapshot),
                                                                     manifest_path(kNextManifest));
    if (is_safe.value_or(false)) parent = previous.snapshot;
  }
  CO_TRY(BackupCopy copy, co_await repository_.add_clone(std::move(dir), std::move(parent)));
  copy.has_lost_predecessor = is_lost_copy(snapshots, previous);

  // A failure only makes the next backup read everything. The previous manifest stays in case this backup is
  // interrupted.
  (void)host_.files.rename(manifest_path(kNextManifest), manifest_path(copy.snapshot));
  for (const std::string& name : host_.files.list_dir_or_empty(repository_.manifest_dir()))
    if (name != copy.snapshot && name != previous.snapshot)
      (void)host_.files.remove_file(manifest_path(name));
  co_return copy;
}

}  // namespace panal
