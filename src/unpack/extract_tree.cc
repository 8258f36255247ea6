// Extracts a tar from standard input into a directory of a container, as `docker cp` does. Existing files are
// replaced, and directories are merged.
//
// The container's symlinks are followed inside its root, as its own processes would follow them. Once the
// archive has created a symlink, later entries may not resolve outside the target directory, so an archive
// cannot redirect its own writes.
#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <memory>
#include <vector>

#include "base/in_root.h"
#include "base/json.h"
#include "base/path.h"
#include "base/text.h"
#include "image/overlay.h"
#include "unpack/archive_reader.h"
#include "unpack/commands.h"
#include "unpack/entry_content.h"
#include "unpack/paths.h"
#include "unpack/sandbox.h"
#include "unpack/size_limits.h"
#include "unpack/tree_walk.h"

namespace panal {
namespace {

using Times = std::array<timespec, 2>;

std::string quote_path(const std::string& text) { return dump(Json(to_utf8(text))); }

class TreeExtractor {
 public:
  TreeExtractor(Fd target_dir, std::string target_path, const TreeJob& job)
      : target_dir_(std::move(target_dir)), target_path_(std::move(target_path)), job_(job) {}
  Result<> extract_entry(archive* reader, archive_entry* entry);
  void finish();

 private:
  struct Location {
    int dir = -1;      // the parent directory
    std::string name;  // relative to `dir`
    std::string path;  // for error messages
  };
  Result<Location> locate(const std::string& path);
  Result<Fd> open_directory(const std::string& path);
  Result<Fd> ensure_directory(const std::string& path);
  Result<> remove_existing(const Location& location, bool is_dir);
  Result<> remove(int dir, const std::string& name, const std::string& path, int depth);
  Result<> create_entry(archive* reader, archive_entry* entry, const Location& location);
  Result<> create_hard_link(const std::string& target, const Location& location);
  Result<> apply_metadata(int fd, archive_entry* entry, const std::string& path);
  uid_t uid(archive_entry* entry) const {
    return job_.set_owner ? job_.uid : static_cast<uid_t>(archive_entry_uid(entry));
  }
  gid_t gid(archive_entry* entry) const {
    return job_.set_owner ? job_.gid : static_cast<gid_t>(archive_entry_gid(entry));
  }

  Fd target_dir_;
  std::string target_path_;  // in the container
  const TreeJob& job_;
  std::string last_dir_path_;  // the parent of the previous entry
  Fd last_dir_;
  bool created_symlink_ = false;
  int64_t bytes_ = 0;
  std::vector<std::pair<std::string, Times>> dirs_;
};

Times times_of(archive_entry* entry) {
  const timespec t{archive_entry_mtime(entry), archive_entry_mtime_nsec(entry)};
  return {t, t};
}

// Returns an O_PATH descriptor of the directory `path`, which is relative to the target directory.
Result<Fd> TreeExtractor::open_directory(const std::string& path) {
  // A symlink from the archive must not lead out of the target directory. Nothing is outside of the root.
  const bool confined = created_symlink_ && target_path_ != "/";
  Fd fd = open_resolved(target_dir_.get(), path, O_PATH | O_DIRECTORY,
                        RESOLVE_NO_MAGICLINKS | (confined ? RESOLVE_BENEATH : 0));
  if (!fd && errno == EXDEV)
    return fail(Code::kInvalid, quote_path(path) + " is outside of " + quote_path(target_path_));
  if (!fd) return fail(sys_error(errno, "open", path));
  return fd;
}

// Opens a directory, and creates it and its parents if the archive did not list them.
Result<Fd> TreeExtractor::ensure_directory(const std::string& path) {
  auto existing = open_directory(path);
  if (existing || existing.error().code != Code::kNotFound) return existing;
  for (size_t end = path.find('/');; end = path.find('/', end + 1)) {
    const std::string part = path.substr(0, end);
    auto dir = open_directory(part);
    if (!dir && dir.error().code != Code::kNotFound) return dir;
    if (!dir) {
      const size_t slash = part.rfind('/');
      TRY(const Fd parent, open_directory(slash == std::string::npos ? "" : part.substr(0, slash)));
      if (::mkdirat(parent.get(), part.substr(slash + 1).c_str(), 0755) != 0)
        return fail(Code::kInternal, sys_error(errno, "mkdir", part).message);
      dir = open_directory(part);
    }
    if (!dir || end == std::string::npos) return dir;
  }
}

// Returns where the entry `path` must be created, and creates its missing parents. The descriptor in the
// result is valid until the next call.
Result<TreeExtractor::Location> TreeExtractor::locate(const std::string& path) {
  const size_t slash = path.rfind('/');
  const std::string dir = slash == std::string::npos ? "" : path.substr(0, slash);
  if (!last_dir_ || dir != last_dir_path_) {
    TRY(last_dir_, ensure_directory(dir));
    last_dir_path_ = dir;
  }
  return Location{last_dir_.get(), path.substr(slash + 1),
                  (target_path_ == "/" ? "/" : target_path_ + "/") + path};
}

// Removes recursively, but never crosses into another mount, which protects the content of volumes.
Result<> TreeExtractor::remove(int dir, const std::string& name, const std::string& path, int depth) {
  if (::unlinkat(dir, name.c_str(), 0) == 0 || errno == ENOENT) return {};
  if (errno != EISDIR || depth > kMaxDepth) return fail(sys_error(errno, "unlinkat", path));
  const Fd subdir = open_resolved(dir, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW, RESOLVE_NO_XDEV);
  if (!subdir) return fail(sys_error(errno == EXDEV ? EBUSY : errno, "unlinkat", path));
  TRY(const auto names, list_names(subdir.get()));
  for (const auto& child : names) TRYV(remove(subdir.get(), child, path + "/" + child, depth + 1));
  if (::unlinkat(dir, name.c_str(), AT_REMOVEDIR) != 0) return fail(sys_error(errno, "unlinkat", path));
  return {};
}

// Makes room for a new entry. An existing directory is kept if the new entry is a directory too (`is_dir`).
Result<> TreeExtractor::remove_existing(const Location& location, bool is_dir) {
  struct stat existing;
  if (::fstatat(location.dir, location.name.c_str(), &existing, AT_SYMLINK_NOFOLLOW) != 0) return {};
  const bool was_dir = S_ISDIR(existing.st_mode);
  if (was_dir && is_dir) return {};
  // This is the API's option noOverwriteDirNonDir.
  if (job_.no_overwrite_dir_non_dir && was_dir)
    return fail(Code::kInvalid, "cannot overwrite directory " + quote_path(location.path) +
                                    " with non-directory " + quote_path(target_path_));
  if (job_.no_overwrite_dir_non_dir && is_dir)
    return fail(Code::kInvalid, "cannot overwrite non-directory " + quote_path(location.path) +
                                    " with directory " + quote_path(target_path_));
  return remove(location.dir, location.name, location.path, /*depth=*/0);
}

Result<> TreeExtractor::create_hard_link(const std::string& target, const Location& location) {
  const auto inside = confined_path(target);
  if (!inside || inside->empty())
    return fail(Code::kInvalid,
                "invalid hardlink " + quote_path(location.path) + " -> " + quote_path(target));
  const size_t slash = inside->rfind('/');
  const auto dir = open_directory(slash == std::string::npos ? "" : inside->substr(0, slash));
  if (!dir) return fail(wrap("link " + target + " " + location.path, dir.error()));
  if (::linkat(dir->get(), inside->substr(slash + 1).c_str(), location.dir, location.name.c_str(), 0) != 0)
    return fail(sys_error(errno, "link " + target, location.path));
  return {};
}

// Sets the owner, attributes and mode in that order, because chown() clears capabilities and set-ID bits.
Result<> TreeExtractor::apply_metadata(int fd, archive_entry* entry, const std::string& path) {
  if (::fchown(fd, uid(entry), gid(entry)) != 0) return fail(sys_error(errno, "chown", path));
  for (const auto& [name, value] : entry_xattrs(entry))
    // An attribute that the sandbox may not set, such as trusted.*, is skipped.
    if (::fsetxattr(fd, name.c_str(), value.data(), value.size(), 0) != 0 && errno != EPERM)
      return fail(sys_error(errno, "setxattr " + name, path));
  if (::fchmod(fd, archive_entry_perm(entry)) != 0) return fail(sys_error(errno, "chmod", path));
  return {};
}

// Creates any entry other than a hard link, with its content and metadata. finish() sets a directory's times.
Result<> TreeExtractor::create_entry(archive* reader, archive_entry* entry, const Location& location) {
  const char* name = location.name.c_str();
  const Times times = times_of(entry);
  const auto kind = archive_entry_filetype(entry);
  if (kind == AE_IFDIR) {
    if (::mkdirat(location.dir, name, 0755) != 0 && errno != EEXIST)
      return fail(sys_error(errno, "mkdir", location.path));
    const Fd dir(::openat(location.dir, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!dir) return fail(sys_error(errno, "open", location.path));
    return apply_metadata(dir.get(), entry, location.path);
  }
  if (kind == AE_IFREG) {
    const Fd file(::openat(location.dir, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
    if (!file) return fail(sys_error(errno, "open", location.path));
    TRYV(write_content(reader, entry, file.get(), location.path, bytes_));
    TRYV(apply_metadata(file.get(), entry, location.path));
    if (::futimens(file.get(), times.data()) != 0) return fail(sys_error(errno, "utimes", location.path));
    return {};
  }
  if (kind == AE_IFLNK) {
    if (::symlinkat(archive_entry_symlink(entry), location.dir, name) != 0)
      return fail(sys_error(errno, "symlink", location.path));
    created_symlink_ = true;
  } else if (kind == AE_IFCHR || kind == AE_IFBLK || kind == AE_IFIFO) {
    if (::mknodat(location.dir, name, kind | archive_entry_perm(entry), archive_entry_rdev(entry)) != 0)
      return fail(sys_error(errno, "mknod", location.path));
  } else {
    return fail(Code::kInvalid, "unsupported file type in the archive: " + quote_path(location.path));
  }
  if (::fchownat(location.dir, name, uid(entry), gid(entry), AT_SYMLINK_NOFOLLOW) != 0)
    return fail(sys_error(errno, "chown", location.path));
  ::utimensat(location.dir, name, times.data(), AT_SYMLINK_NOFOLLOW);
  return {};
}

Result<> TreeExtractor::extract_entry(archive* reader, archive_entry* entry) {
  const char* name = archive_entry_pathname(entry);
  if (!name) return fail(Code::kInvalid, "archive/tar: invalid tar header");
  // At the root, ".." has no effect, so "../a" is "a".
  const auto path = target_path_ == "/" ? std::optional(clean_path(name)) : confined_path(name);
  if (!path) return fail(Code::kInvalid, quote_path(name) + " is outside of " + quote_path(target_path_));
  if (path->empty()) return {};  // the target directory is left unchanged
  // As in Docker, devices are skipped in a user namespace, which cannot create them.
  const auto kind = archive_entry_filetype(entry);
  if ((kind == AE_IFCHR || kind == AE_IFBLK) && (in_user_namespace() || !job_.user_ns.empty())) return {};
  TRY(const Location location, locate(*path));
  const char* hard_link_target = archive_entry_hardlink(entry);
  const bool is_dir = !hard_link_target && archive_entry_filetype(entry) == AE_IFDIR;
  TRYV(remove_existing(location, is_dir));
  if (hard_link_target) return create_hard_link(hard_link_target, location);
  if (is_dir) dirs_.emplace_back(*path, times_of(entry));
  return create_entry(reader, entry, location);
}

// Sets the times of the directories. This comes last, because creating entries changes them.
void TreeExtractor::finish() {
  for (const auto& [path, times] : dirs_)
    if (const auto dir = open_directory(path)) ::utimensat(dir->get(), ".", times.data(), 0);
}

// Opens the directory to extract into. Fails with Docker's message if it is not a directory or is read-only.
Result<Fd> open_target(const TreeJob& job, const std::string& path) {
  Fd target_dir(::open(path.c_str(), O_PATH | O_CLOEXEC));
  struct stat info;
  if (!target_dir || ::fstat(target_dir.get(), &info) != 0) return fail(sys_error(errno, "lstat", path));
  if (!S_ISDIR(info.st_mode)) return fail(Code::kInvalid, "extraction point is not a directory");
  // The mount IDs distinguish the container's root file system from a volume, which have different errors.
  struct statvfs mount;
  struct statx target, root;
  if (::fstatvfs(target_dir.get(), &mount) != 0 ||
      ::statx(target_dir.get(), "", AT_EMPTY_PATH, STATX_MNT_ID, &target) != 0 ||
      ::statx(AT_FDCWD, "/", 0, STATX_MNT_ID, &root) != 0)
    return fail(sys_error(errno, "statvfs", path));
  if (mount.f_flag & ST_RDONLY)
    return fail(Code::kForbidden, job.read_only && target.stx_mnt_id == root.stx_mnt_id
                                      ? "container rootfs is marked read-only"
                                      : "mounted volume is marked read-only");
  return target_dir;
}

}  // namespace

// Enters the container's root file system, and extracts the archive on standard input into the directory
// `requested_path`.
Result<> put_path(const TreeJob& job, const std::string& requested_path) {
  TRYV(enter_sandbox(job));
  const std::string path = absolute_path(requested_path);
  TRY(Fd target_dir, open_target(job, path));
  ArchiveHandle reader = make_tar_reader();
  archive_read_support_format_empty(reader.get());
  if (archive_read_open_fd(reader.get(), 0, 1 << 18) != ARCHIVE_OK)
    return fail(invalid_tar_error(reader.get()));
  TreeExtractor extractor(std::move(target_dir), "/" + confined_path(path).value_or(""), job);
  TarHeaders headers;
  for (int64_t n = 0;; ++n) {
    archive_entry* entry = nullptr;
    const int code = headers.next(reader.get(), &entry);
    if (code == ARCHIVE_EOF) break;
    if (code != ARCHIVE_OK && code != ARCHIVE_WARN) return fail(invalid_tar_error(reader.get()));
    if (n >= kMaxEntries) return fail(Code::kInvalid, "the archive has too many entries");
    // An error such as ENOENT must not look like a missing target path, so only invalid input keeps its code.
    // If the archive was truncated inside an entry, that is reported instead.
    if (auto extracted = extractor.extract_entry(reader.get(), entry); !extracted) {
      if (extracted.error().code != Code::kInvalid) return fail(Code::kInternal, extracted.error().message);
      const Error tar_error = invalid_tar_error(reader.get());
      return fail(tar_error.is(kTruncatedArchive) ? tar_error : extracted.error());
    }
  }
  extractor.finish();
  std::array<char, 65536> rest;
  while (::read(0, rest.data(), rest.size()) >
         0) {  // Drains the padding after the archive, so that the sender does not see a closed pipe.
  }
  return {};
}

}  // namespace panal
