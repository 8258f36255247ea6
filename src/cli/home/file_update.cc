#include "cli/home/file_update.h"

#include <algorithm>
#include <filesystem>
#include <ranges>

#include "base/path.h"
#include "compose/spec/scalars.h"

namespace panal::home {

bool FileUpdate::restarts(const std::string& root, const std::vector<std::string>& mounted) const {
  // A container that mounts the whole host, such as a monitor, does not depend on the project's files.
  return std::ranges::any_of(mounted, [&](const std::string& source) {
    for (auto file = files.lower_bound(source); file != files.end() && file->first.starts_with(source);
         ++file)
      if (file->second.restarts && is_within(file->first, source) && is_within(source, root)) return true;
    return false;
  });
}

// A file can take the place of such a directory.
static bool is_emptied_directory(const std::string& path, const FileUpdate& update) {
  namespace fs = std::filesystem;
  std::error_code error;
  if (!fs::is_directory(fs::symlink_status(path, error))) return false;
  for (auto entry = fs::recursive_directory_iterator(path, error); !error && entry != fs::end(entry);
       entry.increment(error)) {
    const auto planned = update.files.find(entry->path());
    if (!fs::is_directory(entry->symlink_status(error)) &&
        (planned == update.files.end() || !planned->second.on_disk.empty()))
      return false;
  }
  return !error;
}

// The sender decides for a file that it writes. Going back returns a file as it was when Panal removed it.
static std::optional<FileAccess> choose_private_access(const FileTarget& target, const FileLedger& ledger,
                                                       const std::string& path,
                                                       const FileUpdate::Entry& entry) {
  if (entry.is_changed() && entry.on_disk.empty())
    if (const std::optional<FileAccess> found = read_private_access(path)) return found;
  const bool is_sent =
      entry.is_changed() && !entry.on_disk.empty() && target.direction == compose::FileDirection::kForward;
  if (const auto known = ledger.private_files.find(path); known != ledger.private_files.end() && !is_sent)
    return known->second;
  const auto wanted = target.manifest.find(path);
  if (wanted == target.manifest.end() || !wanted->second.is_private) return std::nullopt;
  return FileAccess{.mode = 0600};
}

Result<FileUpdate> plan_file_update(const FileTarget& target, const FileLedger& ledger) {
  compose::FileManifest wanted = target.manifest;
  for (const auto& [path, record] : ledger.files)
    if (!record.version.empty()) wanted.try_emplace(path);

  FileUpdate update;
  // The files of a directory come before it.
  for (const auto& [path, file] : std::views::reverse(wanted)) {
    if (!is_within(path, target.root)) continue;
    const auto record = ledger.files.find(path);
    const std::string found = is_emptied_directory(path, update) ? "" : read_disk_file(path).version;
    FileUpdate::Entry& entry = update.files[path] = {
        compose::plan_file(file, record == ledger.files.end() ? compose::FileRecord() : record->second, found,
                           target.direction, is_within(path, target.directory)),
        found};
    entry.private_access = choose_private_access(target, ledger, path, entry);
    if (!entry.is_changed()) continue;
    if (found == compose::kOpaqueVersion)
      return fail(Code::kConflict, "cannot replace " + path + ", because Panal could not keep a copy of it");
    TRYV(check_stays_below(target.root, path));
  }
  return update;
}

Result<> begin_file_update(const ProjectStore& store, const FileUpdate& update, FileLedger& ledger) {
  for (const auto& [path, entry] : update.files) {
    if (entry.saves_copy) {
      const DiskFile replaced = read_disk_file(path);
      if (replaced.version != entry.found) return fail(Code::kConflict, path + " is being changed");
      const std::string copy = store.name_saved_copy(path, replaced.version);
      TRYV(store.add_content(replaced.content));
      TRYV(make_dirs(compose::parent_dir(copy)));
      TRYV(write_file_atomic(copy, replaced.content));
    }
    if (entry.is_changed() && !entry.on_disk.empty())
      TRYV(store.read_content(compose::digest_of(entry.on_disk)));
    if (entry.is_changed()) ledger.pending[path] = entry.on_disk;
    if (!entry.record.version.empty() || !entry.record.variants.empty())
      ledger.files[path] = entry.record;
    else
      ledger.files.erase(path);
    if (entry.private_access)
      ledger.private_files[path] = *entry.private_access;
    else
      ledger.private_files.erase(path);
  }
  return {};
}

// Only root can enter the data root, so a private file there stays readable for every user of a container
// that mounts it. An env file has passwords.
static FileAccess choose_new_access(const ProjectStore& store, const FileLedger& ledger,
                                    const std::string& path) {
  if (is_within(path, store.data_root())) return {};
  if (const auto known = ledger.private_files.find(path); known != ledger.private_files.end())
    return known->second;
  return path.ends_with(".env") ? FileAccess{.mode = 0600} : FileAccess();
}

Result<> finish_file_update(const ProjectStore& store, FileLedger& ledger) {
  if (ledger.pending.empty()) return {};
  // A removed file may make room for a directory.
  Result<> result;
  for (const bool is_removal : {true, false})
    for (const auto& [path, version] : ledger.pending) {
      if (version.empty() != is_removal) continue;
      const Result<std::string> content = is_removal ? "" : store.read_content(compose::digest_of(version));
      const Result<> written = content ? write_disk_file(ledger.root, path, {version, *content},
                                                         choose_new_access(store, ledger, path))
                                       : fail(content.error());
      if (result) result = written;
    }
  // A write that has failed must not block the undo.
  ledger.pending.clear();
  TRYV(store.write_ledger(ledger));
  return result;
}

}  // namespace panal::home
