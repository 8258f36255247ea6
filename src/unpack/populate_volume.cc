// Copies a directory of an image into an empty volume, with owners, modes, times, extended attributes, hard
// links and holes. The sandbox contains only the image, read-only, and the volume.
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <cstring>
#include <map>

#include "base/in_root.h"
#include "base/text.h"
#include "image/overlay.h"
#include "unpack/commands.h"
#include "unpack/paths.h"
#include "unpack/sandbox.h"
#include "unpack/size_limits.h"
#include "unpack/tree_walk.h"

namespace panal {
namespace {

constexpr const char* kImageMount = "/image";
constexpr const char* kVolumeMount = "/volume";
constexpr size_t kMaxAttributeNames = 64 << 10;  // the kernel's limit

// Like sys_error(), but the code is always kInternal. The text keeps strerror's capital letter, because
// earlier releases reported the output of cp.
Error copy_error(int error, const std::string& call, const std::string& path) {
  return {Code::kInternal, call + " " + path + ": " + std::strerror(error)};
}

// Copies the extended attributes, except those that the target's file system rejects.
Result<> copy_attributes(int from, int to, const std::string& path) {
  const ssize_t size = ::flistxattr(from, nullptr, 0);
  if (size == 0 || (size < 0 && errno == ENOTSUP)) return {};
  std::string names(kMaxAttributeNames, '\0');
  const ssize_t length = ::flistxattr(from, names.data(), names.size());
  if (length < 0) return fail(copy_error(errno, "listxattr", path));
  names.resize(static_cast<size_t>(length));
  for (const auto& name : split(names, '\0')) {
    if (name.empty()) continue;
    const std::string value = read_attribute(from, name.c_str());
    if (::fsetxattr(to, name.c_str(), value.data(), value.size(), 0) == 0) continue;
    // The volume's file system may not support the attribute, as with NFS.
    if (errno != ENOTSUP && errno != EPERM && errno != EACCES && errno != EINVAL)
      return fail(copy_error(errno, "setxattr " + name, path));
  }
  return {};
}

// Copies the owner, attributes, mode and times. chown() clears capabilities and the set-user-ID bit, so it
// comes first.
Result<> copy_metadata(int from, int to, const struct stat& info, const std::string& path) {
  if (::fchown(to, info.st_uid, info.st_gid) != 0) return fail(copy_error(errno, "chown", path));
  TRYV(copy_attributes(from, to, path));
  if (::fchmod(to, info.st_mode & 07777) != 0) return fail(copy_error(errno, "chmod", path));
  const timespec times[] = {info.st_atim, info.st_mtim};
  if (::futimens(to, times) != 0) return fail(copy_error(errno, "utimes", path));
  return {};
}

class VolumeCopier {
 public:
  explicit VolumeCopier(int volume) : volume_(volume) {}
  // `path` is relative to the volume.
  Result<> copy_directory(int from, int to, const std::string& path, int depth);

 private:
  Result<> copy_entry(int from, int to, const std::string& name, const std::string& path, int depth);
  Result<> copy_content(int from, int to, off_t size, const std::string& path);
  Result<> copy_special(int from, int to, const std::string& name, const struct stat& info,
                        const std::string& path);

  int volume_;
  std::string buffer_ = std::string(1 << 18, '\0');
  std::map<std::pair<dev_t, ino_t>, std::string> first_links_;
};

// Copies the data of a regular file, and preserves its holes.
Result<> VolumeCopier::copy_content(int from, int to, off_t size, const std::string& path) {
  off_t offset = 0;
  while (offset < size) {
    const off_t data = ::lseek(from, offset, SEEK_DATA);
    if (data < 0 && errno == ENXIO) break;  // the rest is a hole
    const off_t hole = data < 0 ? -1 : ::lseek(from, data, SEEK_HOLE);
    if (hole < 0 || ::lseek(to, data, SEEK_SET) < 0) return fail(copy_error(errno, "lseek", path));
    for (offset = data; offset < hole;) {
      const size_t wanted = std::min(buffer_.size(), static_cast<size_t>(hole - offset));
      const ssize_t count = ::pread(from, buffer_.data(), wanted, offset);
      if (count <= 0) return fail(copy_error(count < 0 ? errno : EIO, "read", path));
      if (!write_all(to, {buffer_.data(), static_cast<size_t>(count)}))
        return fail(copy_error(errno, "write", path));
      offset += count;
    }
  }
  // A hole at the end is not written, so the size must be set.
  if (offset < size && ::ftruncate(to, size) != 0) return fail(copy_error(errno, "truncate", path));
  return {};
}

// Recreates a symlink, a device, a FIFO or a socket. `from` and `to` are the parent directories.
Result<> VolumeCopier::copy_special(int from, int to, const std::string& name, const struct stat& info,
                                    const std::string& path) {
  if (S_ISLNK(info.st_mode)) {
    const auto target = read_link_target(from, name);
    if (!target || ::symlinkat(target->c_str(), to, name.c_str()) != 0)
      return fail(copy_error(errno, "symlink", path));
  } else if (::mknodat(to, name.c_str(), info.st_mode, info.st_rdev) != 0) {
    return fail(copy_error(errno, "mknod", path));
  }
  if (::fchownat(to, name.c_str(), info.st_uid, info.st_gid, AT_SYMLINK_NOFOLLOW) != 0)
    return fail(copy_error(errno, "chown", path));
  const timespec times[] = {info.st_atim, info.st_mtim};
  if (::utimensat(to, name.c_str(), times, AT_SYMLINK_NOFOLLOW) != 0)
    return fail(copy_error(errno, "utimes", path));
  return {};
}

Result<> VolumeCopier::copy_entry(int from, int to, const std::string& name, const std::string& path,
                                  int depth) {
  struct stat info;
  if (::fstatat(from, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
    return fail(copy_error(errno, "stat", path));
  // A user namespace cannot create devices.
  if ((S_ISCHR(info.st_mode) || S_ISBLK(info.st_mode)) && in_user_namespace()) return {};
  // The first path of a file with hard links is copied, and each later one links to that copy.
  if (!S_ISDIR(info.st_mode) && info.st_nlink > 1) {
    const auto [first, is_new] = first_links_.try_emplace({info.st_dev, info.st_ino}, path);
    if (!is_new && ::linkat(volume_, first->second.c_str(), to, name.c_str(), 0) != 0)
      return fail(copy_error(errno, "link", path));
    if (!is_new) return {};
  }
  if (!S_ISDIR(info.st_mode) && !S_ISREG(info.st_mode)) return copy_special(from, to, name, info, path);

  TRY(const Fd source, open_entry(from, name, info));
  if (!source) return fail(Code::kInternal, path + " changed while it was being copied");
  const bool is_directory = S_ISDIR(info.st_mode);
  if (is_directory && ::mkdirat(to, name.c_str(), 0700) != 0) return fail(copy_error(errno, "mkdir", path));
  const int flags = is_directory ? O_RDONLY | O_DIRECTORY : O_WRONLY | O_CREAT | O_EXCL;
  const Fd target(::openat(to, name.c_str(), flags | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!target) return fail(copy_error(errno, "open", path));
  TRYV(is_directory ? copy_directory(source.get(), target.get(), path, depth + 1)
                    : copy_content(source.get(), target.get(), info.st_size, path));
  return copy_metadata(source.get(), target.get(), info, path);
}

Result<> VolumeCopier::copy_directory(int from, int to, const std::string& path, int depth) {
  if (depth > kMaxDepth) return fail(Code::kInvalid, "directories are nested too deeply");
  TRY(const auto names, list_names(from));
  for (const auto& name : names) TRYV(copy_entry(from, to, name, join_relative(path, name), depth));
  return {};
}

}  // namespace

Result<> populate_volume(const std::string& root, const std::string& path, const std::string& volume) {
  TRYV(enter_sandbox({.binds = {{root, kImageMount, true}, {volume, kVolumeMount, false}}}));
  TRY(const Fd image, open_root(kImageMount));
  TRY(const Fd source, open_in_root(image.get(), path, O_RDONLY | O_DIRECTORY));
  struct stat info;
  if (::fstat(source.get(), &info) != 0) return fail(copy_error(errno, "stat", path));
  const Fd target(::open(kVolumeMount, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!target) return fail(copy_error(errno, "open", volume));
  TRYV(VolumeCopier(target.get()).copy_directory(source.get(), target.get(), /*path=*/"", /*depth=*/0));
  return copy_metadata(source.get(), target.get(), info, volume);
}

}  // namespace panal
