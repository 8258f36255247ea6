#include "recovery/storage/history.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

namespace panal {

static constexpr Duration kWriterSilence = std::chrono::days(8);

const BackupSummary* find_newest_own(const std::vector<BackupSummary>& backups) {
  for (const BackupSummary& backup : backups | std::views::reverse)
    if (!backup.is_foreign) return &backup;
  return nullptr;
}

Result<BackupSummary> select_backup(const std::vector<BackupSummary>& backups,
                                    const BackupSelection& selection) {
  if (!selection.id.empty()) {
    for (const BackupSummary& backup : backups)
      if (selection.id.starts_with(backup.id)) return backup;
    return fail(Code::kNotFound, "there is no backup " + selection.id);
  }
  std::vector<BackupSummary> candidates = backups;
  if (find_newest_own(backups))
    std::erase_if(candidates, [](const BackupSummary& backup) { return backup.is_foreign; });
  if (candidates.empty()) return fail(Code::kNotFound, "there are no backups yet");
  if (selection.before == WallTime{}) return candidates.back();

  std::ranges::stable_sort(candidates, {}, &BackupSummary::time);
  const auto later = std::ranges::upper_bound(candidates, selection.before, {}, &BackupSummary::time);
  if (later != candidates.begin()) return *std::prev(later);
  return fail(Code::kNotFound, "there is no backup that old: the oldest is from " +
                                   rfc3339(std::chrono::floor<std::chrono::seconds>(later->time)));
}

Result<> check_one_writer(const std::vector<BackupSummary>& backups) {
  for (const BackupSummary& other : backups | std::views::reverse) {
    const BackupSummary& newest = backups.back();
    if (other.writer == newest.writer) continue;
    if (!newest.has_rival) break;
    return fail(
        Code::kConflict,
        fmt::format(
            "two swarms have written to this target: choose backup {} of {} or backup {} of {} with --at",
            newest.id, newest.writer, other.id, other.writer));
  }
  return {};
}

const BackupSummary* find_other_writer(const std::vector<BackupSummary>& backups) {
  const BackupSummary* own = find_newest_own(backups);
  for (const BackupSummary& backup : backups | std::views::reverse)
    if (backup.is_foreign && !backup.is_dismissed)
      return !own || own < &backup || !has_elapsed(own->time, backup.time, kWriterSilence) ? &backup
                                                                                           : nullptr;
  return nullptr;
}

std::set<std::string> find_whole_backups(const BackupManifest& manifest) {
  std::set<std::string> ids;
  for (const BackupItem& item : manifest.items)
    if (!item.copy.whole_backup.empty()) ids.insert(item.copy.whole_backup);
  return ids;
}

std::map<std::string, int64_t> inherit_backups(const std::vector<BackupSummary>& backups,
                                               const BackupSettings& predecessor) {
  std::map<std::string, int64_t> last;
  for (const BackupSummary& backup : backups)
    if (predecessor.owns(backup)) last[backup.writer] = backup.sequence;
  return last;
}

}  // namespace panal
