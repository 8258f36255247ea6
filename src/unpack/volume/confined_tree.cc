#include "unpack/volume/confined_tree.h"

#include <fcntl.h>
#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>

#include "base/text.h"
#include "filetree/tree_scanner.h"
#include "unpack/paths.h"

namespace panal {

Result<ConfinedTree> ConfinedTree::open(const std::string& path, OwnerMap owners) {
  Fd root(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!root) return fail(sys_error(errno, "open", path));
  return ConfinedTree(std::move(root), std::move(owners));
}

uint32_t ConfinedTree::Location::type() const {
  struct stat info;
  return ::fstatat(dir, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0 ? info.st_mode & S_IFMT : 0;
}

Result<ConfinedTree::Location> ConfinedTree::locate(const std::string& path) {
  if (!is_valid_entry_path(path)) return fail(Code::kInvalid, "invalid path " + path);
  const std::string parent = parent_dir(path);
  if (parent.empty()) {
    parent_.reset();  // The caller may be about to remove the cached directory.
    return Location{root_.get(), path.empty() ? "." : path};
  }
  if (!parent_ || parent != parent_path_) {
    parent_.reset();
    Fd dir;
    for (const std::string& name : split(parent, '/')) {
      Fd child(::openat(dir ? dir.get() : root_.get(), name.c_str(),
                        O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
      if (!child && errno == ENOTDIR) return fail(Code::kInvalid, path + " is below a symlink or a file");
      if (!child) return fail(sys_error(errno, "open", parent));
      dir = std::move(child);
    }
    parent_ = std::move(dir);
    parent_path_ = parent;
  }
  return Location{parent_.get(), path.substr(parent.size() + 1)};
}

Result<ConfinedTree::Location> ConfinedTree::locate_regular(const std::string& path) {
  TRY(Location location, locate(path));
  if (location.type() != S_IFREG) return fail(Code::kNotFound, path + " is missing or not a regular file");
  return location;
}

Result<ConfinedTree::Location> ConfinedTree::vacate(const std::string& path) {
  if (path.empty()) return fail(Code::kInvalid, "the root of a volume must be a directory");
  TRY(Location location, locate(path));
  if (::unlinkat(location.dir, location.name.c_str(), 0) == 0 || errno == ENOENT) return location;
  if (errno != EISDIR) return fail(sys_error(errno, "unlink", path));
  TRY(const std::string directory, path_in_directory(location.dir, location.name));
  TRYV(remove_tree(directory));
  return location;
}

Result<Fd> ConfinedTree::open_file(const std::string& path, int flags) {
  TRY(const Location location, locate_regular(path));
  // A running task may have replaced the file since the check. The flags keep a symlink from being followed,
  // and a FIFO from blocking the call.
  Fd fd(::openat(location.dir, location.name.c_str(),
                 flags | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_NOATIME | O_CLOEXEC));
  if (!fd) return fail(sys_error(errno, "open", path));
  return fd;
}

Result<> ConfinedTree::link_out(const std::string& path, int dir, const std::string& name) {
  TRY(const Location location, locate_regular(path));
  if (::linkat(location.dir, location.name.c_str(), dir, name.c_str(), 0) != 0)
    return fail(sys_error(errno, "link", path));
  return {};
}

Result<> ConfinedTree::remove(const std::string& path) {
  TRYV(vacate(path));
  return {};
}

Result<> ConfinedTree::make_parents(const std::string& path) {
  // locate() succeeds if all parents exist, and fails with kNotFound if one is missing.
  const auto location = locate(path);
  if (location) return {};
  if (location.error().code != Code::kNotFound) return fail(location.error());
  for (size_t end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1)) {
    FileEntry parent{.path = path.substr(0, end), .mode = S_IFDIR | 0755};
    TRY(const Location existing, locate(parent.path));
    if (existing.type() != 0) continue;
    parent.atime.seconds = parent.mtime.seconds = ::time(nullptr);
    TRYV(make_directory(parent.path));
    TRYV(set_metadata(parent));
  }
  return {};
}

Result<> ConfinedTree::make_directory(const std::string& path) {
  TRY(const Location existing, locate(path));
  if (existing.type() == S_IFDIR) return {};
  TRY(const Location location, vacate(path));
  if (::mkdirat(location.dir, location.name.c_str(), 0700) != 0) return fail(sys_error(errno, "mkdir", path));
  return {};
}

Result<Fd> ConfinedTree::create_file(const std::string& path) {
  TRY(const Location location, vacate(path));
  Fd fd(::openat(location.dir, location.name.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!fd) return fail(sys_error(errno, "create", path));
  return fd;
}

Result<> ConfinedTree::create_special(const FileEntry& entry) {
  TRY(const Location location, vacate(entry.path));
  const char* name = location.name.c_str();
  const int status = S_ISLNK(entry.mode) ? ::symlinkat(entry.link_target.c_str(), location.dir, name)
                                         : ::mknodat(location.dir, name, entry.type(), entry.device);
  if (status != 0) return fail(sys_error(errno, "create", entry.path));
  return set_metadata(entry);
}

Result<> ConfinedTree::link(const std::string& target, const std::string& path) {
  if (target == path) return {};  // tar writes such a link for a file that is named twice.
  TRY(const Location from, locate(target));
  // vacate() calls locate() again, which may close `from.dir`.
  const Fd from_dir(::fcntl(from.dir, F_DUPFD_CLOEXEC, 0));
  TRY(const Location to, vacate(path));
  if (::linkat(from_dir.get(), from.name.c_str(), to.dir, to.name.c_str(), 0) != 0)
    return fail(sys_error(errno, "link " + target, path));
  return {};
}

Result<> ConfinedTree::move_in(int dir, const std::string& name, const std::string& path) {
  // If the name is gone, an earlier run of the journal has already moved it, and `path` must stay as it is.
  struct stat info;
  if (::fstatat(dir, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
    return errno == ENOENT ? Result<>{} : fail(sys_error(errno, "stat", name));
  // ext4 would flush the file if the rename itself replaced another one.
  TRY(const Location location, vacate(path));
  if (::renameat(dir, name.c_str(), location.dir, location.name.c_str()) != 0)
    return fail(sys_error(errno, "rename", path));
  return {};
}

// Sets the extended attributes of `file` to those of `entry`. It removes the ones that the entry lacks, such
// as an ACL that the file has inherited.
static Result<> replace_xattrs(const std::string& file, const FileEntry& entry) {
  TRY(const auto existing, list_xattrs(file));
  for (const std::string& name : existing)
    if (std::ranges::find(entry.xattrs, name, &Xattrs::value_type::first) == entry.xattrs.end() &&
        ::lremovexattr(file.c_str(), name.c_str()) != 0)
      return fail(sys_error(errno, "removexattr " + name, entry.path));
  for (const auto& [name, value] : entry.xattrs)
    // Attributes that belong to the host, such as SELinux labels, are never set.
    if (is_replicated_xattr(name) &&
        ::lsetxattr(file.c_str(), name.c_str(), value.data(), value.size(), 0) != 0)
      return fail(sys_error(errno, "setxattr " + name, entry.path));
  return {};
}

// The order matters: chown() clears set-ID bits and capabilities, and chmod() changes the mask of an ACL.
Result<> ConfinedTree::set_metadata(FileEntry entry) {
  owners_.to_host(entry);
  TRY(const Location location, locate(entry.path));
  // This check keeps chmod() from following a symlink.
  if (location.type() != entry.type())
    return fail(Code::kNotFound, entry.path + " is missing or has another type");
  const char* name = location.name.c_str();
  if (::fchownat(location.dir, name, entry.uid, entry.gid, AT_SYMLINK_NOFOLLOW) != 0)
    return fail(sys_error(errno, "chown", entry.path));
  if (!S_ISLNK(entry.mode) && ::fchmodat(location.dir, name, entry.mode & ALLPERMS, 0) != 0)
    return fail(sys_error(errno, "chmod", entry.path));
  TRY(const std::string file, path_in_directory(location.dir, location.name));
  TRYV(replace_xattrs(file, entry));
  return set_times(entry);
}

Result<> ConfinedTree::set_times(const FileEntry& entry) {
  TRY(const Location location, locate(entry.path));
  const std::array<timespec, 2> times{
      {{entry.atime.seconds, entry.atime.nanoseconds}, {entry.mtime.seconds, entry.mtime.nanoseconds}}};
  if (::utimensat(location.dir, location.name.c_str(), times.data(), AT_SYMLINK_NOFOLLOW) != 0)
    return fail(sys_error(errno, "utimes", entry.path));
  return {};
}

Result<> ConfinedTree::copy_selinux_label(int dir, const std::string& name, const std::string& path) {
  constexpr const char* kKey = "security.selinux";
  std::array<char, 4096> label;
  TRY(const std::string source, path_in_directory(dir, name));
  const ssize_t size = ::lgetxattr(source.c_str(), kKey, label.data(), label.size());
  if (size <= 0) return {};
  TRY(const Location location, locate(path));
  TRY(const std::string file, path_in_directory(location.dir, location.name));
  // A mount with the option `context` has one label for all files.
  if (::lsetxattr(file.c_str(), kKey, label.data(), static_cast<size_t>(size), 0) != 0 && errno != ENOTSUP)
    return fail(sys_error(errno, "set the SELinux label of", path));
  return {};
}

Result<> ConfinedTree::sync() {
  if (::syncfs(root_.get()) != 0) return fail(sys_error(errno, "syncfs"));
  return {};
}

}  // namespace panal
