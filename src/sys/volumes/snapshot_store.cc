#include "sys/volumes/snapshot_store.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "base/log.h"
#include "filetree/block_checksums.h"
#include "filetree/manifest.h"
#include "filetree/record_file.h"

namespace panal {

Result<> sync_directory(const std::string& path) {
  const Fd dir(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!dir || ::fsync(dir.get()) != 0) return fail(sys_error(errno, "fsync", path));
  return {};
}

Result<> sync_file_system(const std::string& path) {
  const Fd dir(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!dir || ::syncfs(dir.get()) != 0) return fail(sys_error(errno, "syncfs", path));
  return {};
}

Result<> SnapshotStore::create_directories() const {
  TRYV(make_dirs(manifests_dir_));
  return make_dirs(clones_dir_);
}

std::vector<std::string> SnapshotStore::list() const {
  std::vector<std::string> names = list_dir_or_empty(manifests_dir_);
  std::erase_if(names, [](const std::string& name) { return name.starts_with('.'); });
  return names;
}

Fd SnapshotStore::open_manifest(const std::string& name) const {
  if (name.empty()) return {};
  return Fd(::open(tree(name).manifest_path.c_str(), O_RDONLY | O_NOATIME | O_CLOEXEC));
}

std::string SnapshotStore::checksum_base(const std::string& previous) const {
  if (open_manifest(kReceivedSnapshot)) return kReceivedSnapshot;
  if (open_manifest(previous)) return previous;
  const std::vector<std::string> names = list();
  const auto newest = std::ranges::max_element(names, {}, [this](const std::string& name) {
    std::error_code ignored;  // The result is then the earliest time.
    return std::filesystem::last_write_time(tree(name).manifest_path, ignored);
  });
  return newest == names.end() ? "" : *newest;
}

Result<Fd> SnapshotStore::create_manifest() const {
  Fd file(::open(manifests_dir_.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "create a file in", manifests_dir_));
  return file;
}

Result<> SnapshotStore::publish(const Fd& manifest, const std::string& name) const {
  TRYV(sync_file_system(manifests_dir_));
  // A file that was created with O_TMPFILE gets its name by linking its entry in /proc.
  const std::string source = "/proc/self/fd/" + std::to_string(manifest.get());
  if (::linkat(AT_FDCWD, source.c_str(), AT_FDCWD, tree(name).manifest_path.c_str(), AT_SYMLINK_FOLLOW) != 0)
    return fail(sys_error(errno, "create snapshot", name));
  return sync_directory(manifests_dir_);
}

Result<> SnapshotStore::copy(const std::string& from, const std::string& to) const {
  if (::link(tree(from).manifest_path.c_str(), tree(to).manifest_path.c_str()) != 0)
    return fail(sys_error(errno, "copy snapshot", from + " to " + to));
  return sync_directory(manifests_dir_);
}

Result<> SnapshotStore::rename(const std::string& from, const std::string& to) const {
  if (::rename(tree(from).manifest_path.c_str(), tree(to).manifest_path.c_str()) != 0)
    return fail(sys_error(errno, "rename snapshot", from));
  return sync_directory(manifests_dir_);
}

// Appends the hash of the path of each clone that the manifest refers to.
static Result<> append_clone_hashes(const std::string& manifest_path, std::vector<size_t>& hashes) {
  const Fd file(::open(manifest_path.c_str(), O_RDONLY | O_NOATIME | O_CLOEXEC));
  if (!file) return fail(sys_error(errno, "open", manifest_path));
  TRY(ManifestReader manifest, ManifestReader::open(file.get()));
  for (;;) {
    TRY(const auto entry, manifest.next());
    if (!entry) return {};
    if (!entry->content.empty()) hashes.push_back(std::hash<std::string>{}(entry->content));
  }
}

// Returns the sorted hashes of the paths of all clones that a snapshot refers to. Hashes take a fraction of
// the memory of the paths. A collision only keeps a clone for longer.
Result<std::vector<size_t>> SnapshotStore::hash_referenced_clones() const {
  std::vector<size_t> hashes;
  std::error_code error;
  for (std::filesystem::directory_iterator it(manifests_dir_, error), end; !error && it != end;
       it.increment(error)) {
    if (const auto read = append_clone_hashes(it->path(), hashes); !read) {
      if (!read.error().is(kRecordFileDamaged)) return fail(read.error());
      // Nothing can use the rest of this snapshot, and waiting for its removal would fill the disk.
      log::warn("a snapshot is damaged and cannot be restored",
                {{"path", it->path().native()}, {"error", read.error().message}});
    }
    std::ranges::sort(hashes);
    hashes.erase(std::ranges::unique(hashes).begin(), hashes.end());
  }
  // An incomplete listing would cost a snapshot its clones.
  if (error) return fail(sys_error(error.value(), "list", manifests_dir_));
  return hashes;
}

Result<> SnapshotStore::remove(const std::vector<std::string>& names) const {
  for (const auto& name : names) TRYV(remove_tree(tree(name).manifest_path));
  TRYV(sync_directory(manifests_dir_));
  TRY(const auto referenced, hash_referenced_clones());
  for (const auto& generation : list_dir_or_empty(clones_dir_)) {
    for (const auto& name : list_dir_or_empty(clones_dir_ + "/" + generation)) {
      const std::string path = generation + "/" + name;
      const std::string content = path.substr(
          0, path.size() - (path.ends_with(kChecksumFileSuffix) ? kChecksumFileSuffix.size() : 0));
      if (!std::ranges::binary_search(referenced, std::hash<std::string>{}(content)))
        ::unlink((clones_dir_ + "/" + path).c_str());
    }
    ::rmdir((clones_dir_ + "/" + generation).c_str());  // This fails unless it is empty.
  }
  return {};
}

}  // namespace panal
