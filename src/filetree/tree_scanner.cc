#include "filetree/tree_scanner.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/fd.h"
#include "base/text.h"

namespace panal {
namespace {

// The walk keeps one descriptor open for each level.
constexpr int kMaxScanDepth = 512;

// Opens a directory. The descriptor is invalid if the entry is no longer one.
Result<Fd> open_for_scan(int dir, const std::string& name) {
  constexpr int kFlags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
  Fd fd(::openat(dir, name.c_str(), kFlags | O_NOATIME));
  if (!fd && errno != ENOENT && errno != ENOTDIR && errno != ELOOP)
    return fail(sys_error(errno, "open", name));
  return fd;
}

Result<std::vector<std::string>> read_sorted_names(int dir) {
  std::vector<std::string> names;
  std::vector<char> buffer(32 << 10);
  for (;;) {
    const ssize_t size = ::getdents64(dir, buffer.data(), buffer.size());
    // ENOENT means that the directory was removed during the walk.
    if (size == 0 || (size < 0 && errno == ENOENT)) break;
    if (size < 0) return fail(sys_error(errno, "readdir"));
    for (ssize_t offset = 0; offset < size;) {
      const auto* entry = reinterpret_cast<const dirent64*>(buffer.data() + offset);
      const std::string_view name = entry->d_name;
      if (name != "." && name != "..") names.emplace_back(name);
      offset += entry->d_reclen;
    }
  }
  std::ranges::sort(names);
  // A name that is removed and created again between two reads can be listed twice.
  names.erase(std::ranges::unique(names).begin(), names.end());
  return names;
}

class TreeScanner {
 public:
  TreeScanner(dev_t device, const ScanOptions& options, const StatVisitor& visit)
      : device_(device), options_(options), visit_(visit) {}

  // Visits the entry `name` of `dir`, and then everything below it. `path` is its path from the root.
  Result<> scan(int dir, const std::string& name, const std::string& path, int depth) {
    if (options_.excluded.contains(path)) return {};
    struct stat info;
    if (::fstatat(dir, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
      return errno == ENOENT ? Result<>{} : fail(sys_error(errno, "stat", path));
    if (S_ISSOCK(info.st_mode) && !options_.includes_sockets) return {};
    if (depth > kMaxScanDepth || !is_valid_entry_path(path))
      return fail(Code::kInvalid, "the directories of the volume are nested too deeply");
    FileEntry entry{.path = path};
    set_stat_fields(entry, info);
    if (!entry.is_directory()) return visit_(entry, info, dir, name);

    if (info.st_dev != device_ && options_.skips_other_devices) return {};
    if (info.st_dev != device_)
      return fail(Code::kUnsupported, "the volume has a mount point or subvolume at " + path);
    TRY(const Fd directory, open_for_scan(dir, name));
    // The directory has been removed or replaced since the stat call.
    if (!directory) return {};
    TRYV(visit_(entry, info, dir, name));
    TRY(const auto names, read_sorted_names(directory.get()));
    for (const auto& child : names)
      TRYV(scan(directory.get(), child, path.empty() ? child : path + "/" + child, depth + 1));
    return {};
  }

 private:
  dev_t device_;
  const ScanOptions& options_;
  const StatVisitor& visit_;
};

FileTime to_file_time(const timespec& time) { return {time.tv_sec, static_cast<uint32_t>(time.tv_nsec)}; }

}  // namespace

Result<> scan_tree(int root, const EntryVisitor& visit) {
  struct stat info;
  if (::fstat(root, &info) != 0) return fail(sys_error(errno, "stat"));
  const auto forward = [&visit](FileEntry& entry, const struct stat&, int dir, const std::string& name) {
    return visit(entry, dir, name);
  };
  return TreeScanner(info.st_dev, {}, forward).scan(root, ".", "", 0);
}

Result<> scan_entry(int dir, const std::string& name, const ScanOptions& options, const StatVisitor& visit) {
  struct stat info;
  if (::fstatat(dir, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
    return fail(sys_error(errno, "stat", name));
  return TreeScanner(info.st_dev, options, visit).scan(dir, name, name, 0);
}

void set_stat_fields(FileEntry& entry, const struct stat& info) {
  entry.mode = info.st_mode;
  entry.uid = info.st_uid;
  entry.gid = info.st_gid;
  entry.atime = to_file_time(info.st_atim);
  entry.mtime = to_file_time(info.st_mtim);
  entry.ctime = to_file_time(info.st_ctim);
  entry.size = entry.is_regular() ? info.st_size : 0;
  entry.device = S_ISCHR(info.st_mode) || S_ISBLK(info.st_mode) ? info.st_rdev : 0;
  entry.inode = info.st_ino;
}

bool is_replicated_xattr(std::string_view name) {
  if (name.starts_with("trusted.")) return !name.starts_with("trusted.SGI_");  // XFS shows its ACLs twice.
  if (name.starts_with("security."))
    return name != "security.selinux" && name != "security.ima" && name != "security.evm" &&
           !name.starts_with("security.SMACK64");
  return name.starts_with("user.") || name.starts_with("system.posix_acl_");
}

Result<std::string> path_in_directory(int dir, const std::string& name) {
  static const bool has_proc = exists("/proc/self/fd");
  if (has_proc) return "/proc/self/fd/" + std::to_string(dir) + "/" + name;
  if (::fchdir(dir) != 0) return fail(sys_error(errno, "chdir"));
  return "./" + name;
}

Result<std::vector<std::string>> list_xattrs(const std::string& path) {
  std::vector<std::string> names;
  // This call only tests for the common case of a file without attributes.
  const ssize_t needed = ::llistxattr(path.c_str(), nullptr, 0);
  if (needed == 0 || (needed < 0 && errno == ENOTSUP)) return names;
  // The list may have grown since the first call.
  std::array<char, XATTR_LIST_MAX> list;
  const ssize_t size = ::llistxattr(path.c_str(), list.data(), list.size());
  if (size < 0) return fail(sys_error(errno, "listxattr"));
  for (auto& name : split({list.data(), static_cast<size_t>(size)}, '\0'))
    if (is_replicated_xattr(name)) names.push_back(std::move(name));
  std::ranges::sort(names);
  return names;
}

Result<> read_entry_details(FileEntry& entry, int dir, const std::string& name) {
  std::array<char, XATTR_SIZE_MAX> buffer;
  if (S_ISLNK(entry.mode)) {
    const ssize_t size = ::readlinkat(dir, name.c_str(), buffer.data(), PATH_MAX);
    // EINVAL means that another type of file has replaced the symlink.
    if (size < 0) return fail(sys_error(errno == EINVAL ? ENOENT : errno, "readlink", entry.path));
    entry.link_target.assign(buffer.data(), static_cast<size_t>(size));
  }
  TRY(const std::string path, path_in_directory(dir, name));
  const auto names = list_xattrs(path);
  if (!names) return fail(wrap(entry.path, names.error()));
  entry.xattrs.clear();
  for (const auto& key : *names) {
    const ssize_t size = ::lgetxattr(path.c_str(), key.c_str(), buffer.data(), buffer.size());
    // The attribute was removed after it was listed.
    if (size < 0 && errno == ENODATA) continue;
    if (size < 0) return fail(sys_error(errno, "getxattr " + key, entry.path));
    entry.xattrs.emplace_back(key, std::string(buffer.data(), static_cast<size_t>(size)));
  }
  return {};
}

}  // namespace panal
