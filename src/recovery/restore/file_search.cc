#include "recovery/restore/file_search.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "recovery/backups/setup.h"
#include "recovery/restore/item_selection.h"
#include "recovery/storage/history.h"
#include "recovery/storage/snapshot_files.h"

namespace panal {
namespace {

constexpr size_t kMaxSearchedBackups = 100, kMaxListedFiles = 100'000, kMaxPatternBytes = 1024;

// The copy of an item, and the newest backup that lists it.
struct SearchedCopy {
  BackupItem item;
  std::string backup_id;
  size_t age = 0;  // in backups
};
using SearchedCopies =
    std::map<std::string, std::map<std::string, SearchedCopy>>;  // by repository and snapshot

Task<Result<SearchedCopies>> list_copies(BackupArchive& archive, const BackupSelection& selection) {
  CO_TRY(const auto backups, co_await archive.list());
  CO_TRY(const BackupSummary selected, select_backup(backups, selection));
  std::vector<std::string> ids = {selected.id};
  if (!selection.path.empty() && selection.id.empty() && selection.before == WallTime{})
    for (const BackupSummary& backup : std::views::reverse(backups))
      if (backup.id != selected.id && backup.is_foreign == selected.is_foreign &&
          ids.size() < kMaxSearchedBackups)
        ids.push_back(backup.id);

  SearchedCopies copies;
  for (size_t age = 0; age < ids.size(); ++age) {
    auto read = co_await archive.read_manifest(ids[age]);
    if (!read) {
      // An expiry may be running.
      CO_TRY(const auto remaining, co_await archive.list());
      if (std::ranges::count(remaining, ids[age], &BackupSummary::id) == 0) continue;
    }
    CO_TRY(const BackupManifest manifest, std::move(read));
    for (const BackupItem& item :
         selection.name.empty() ? manifest.items : find_named_items(manifest, selection.name, "")) {
      if (item.kind == BackupKind::kImage || !item.has_copy() ||
          !(selection.node.empty() || selection.node == item.node || selection.node == item.node_id))
        continue;
      // Where an item has not vanished, its name selects it.
      const auto [entry, is_new] = copies[item.repository].try_emplace(item.copy.snapshot);
      if (is_new || (entry->second.item.has_vanished() && !item.has_vanished()))
        entry->second = {item, ids[age], age};
    }
  }
  if (copies.empty() && !selection.name.empty())
    co_return fail(Code::kNotFound,
                   fmt::format("backup {} has no copy of {}: \"panal backup show\" lists what it has",
                               selected.id, selection.name));
  co_return copies;
}

// The bind mount of a file has only that one, with an empty path.
std::vector<SnapshotFile> match_mounted_files(const std::map<std::string, SearchedCopy>& copies,
                                              const std::string& pattern) {
  std::vector<SnapshotFile> files;
  for (const auto& [snapshot, copy] : copies)
    if (const std::string name = lower(copy.item.name);
        copy.item.is_file &&
        (name.contains(lower(pattern)) || glob_match(lower(pattern), name.substr(name.rfind('/') + 1))))
      files.push_back({.snapshot = snapshot, .size_bytes = copy.item.copy.size_bytes});
  return files;
}

}  // namespace

Task<Result<BackedUpFiles>> search_backups(const BackupContext& context, BackupSelection selection,
                                           Cancel cancel) {
  if (selection.path.size() > kMaxPatternBytes)
    co_return fail(Code::kInvalid, "the pattern exceeds 1024 bytes");
  CO_TRY(BackupArchive archive, co_await open_backups(context, selection.location, std::move(cancel)));
  CO_TRY(const SearchedCopies repositories, co_await list_copies(archive, selection));
  BackedUpFiles list;
  std::map<std::tuple<std::string, std::string, std::string>, std::pair<size_t, BackedUpFile>> newest;
  for (const auto& [name, copies] : repositories) {
    Repository repository = archive.repository(name);
    const auto keys = std::views::keys(copies);
    const std::set<std::string> snapshots(keys.begin(), keys.end());
    const auto reached = co_await repository.list();
    auto files =
        reached ? co_await search_files(repository, snapshots, selection.path) : fail(reached.error());
    if (files && newest.size() + files->size() / copies.size() > kMaxListedFiles)
      files = fail(Code::kTooLarge, "too many files");
    if (!files) {
      list.errors.push_back(fmt::format(
          "{}: {}{}", copies.begin()->second.item.name, files.error().message,
          files.error().code == Code::kTooLarge ? ": use a narrower pattern, --volume or --at" : ""));
      continue;
    }
    std::ranges::move(match_mounted_files(copies, selection.path), std::back_inserter(*files));
    for (const SnapshotFile& file : *files) {
      const auto found = std::ranges::find_if(
          copies, [&file](const auto& entry) { return file.snapshot.starts_with(entry.first); });
      if (found == copies.end()) continue;
      const auto& [item, backup_id, age] = found->second;
      const auto [entry, is_new] = newest.try_emplace({item.name, item.node, file.path});
      if (is_new || age < entry->second.first)
        entry->second = {age,
                         {backup_id, item.id, item.name, item.node, file.path, file.is_directory,
                          file.size_bytes, file.modified}};
    }
  }
  for (auto& [key, entry] : newest) list.files.push_back(std::move(entry.second));
  co_return list;
}

}  // namespace panal
