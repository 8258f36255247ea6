#include "migration/tree_copy.h"

#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/xattr.h>

#include <filesystem>

#include "base/text.h"
#include "migration/files.h"
#include "migration/host.h"

namespace panal::migration {

// The coarsest timestamps have whole seconds, so a file that is newer can change without a new ctime.
static constexpr int64_t kTimestampMarginNs = 1'100'000'000;
static constexpr size_t kMaxAttributeBytes = 64 << 10;

struct TreeCopy::Entry {
  std::string source;  // reaches the opened file, whatever has its name now
  std::string target;
  std::string path;  // relative to the roots
  struct stat status = {};
  std::string link_target = {};
};

static std::string descriptor_path(int fd) { return "/proc/self/fd/" + std::to_string(fd); }
static int64_t nanoseconds(const timespec& time) { return time.tv_sec * 1'000'000'000 + time.tv_nsec; }

static Result<> copy_content(const std::string& source, const std::string& target, off_t size,
                             bool is_flushed) {
  const Fd from(::open(source.c_str(), O_RDONLY | O_NOATIME | O_CLOEXEC));
  if (!from) return fail(sys_error(errno, "open"));
  // A write through a memory map sets the ctime only if the page was clean.
  if (is_flushed &&
      ::sync_file_range(from.get(), 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) != 0)
    return fail(sys_error(errno, "sync_file_range"));
  const Fd to(::open(target.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!to || ::ftruncate(to.get(), size) != 0) return fail(sys_error(errno, "create"));
  for (off_t at = 0; at < size;) {
    at = ::lseek(from.get(), at, SEEK_DATA);
    const off_t end = at < 0 ? at : std::min(size, ::lseek(from.get(), at, SEEK_HOLE));
    if (end < 0) return errno == ENXIO ? Result<>{} : fail(sys_error(errno, "lseek"));
    if (::lseek(to.get(), at, SEEK_SET) < 0) return fail(sys_error(errno, "lseek"));
    while (at < end) {
      const auto count = static_cast<size_t>(end - at);
      // The first call shares the blocks where it can, but does not work between all file systems.
      ssize_t copied = ::copy_file_range(from.get(), &at, to.get(), nullptr, count, 0);
      if (copied < 0) copied = ::sendfile(to.get(), from.get(), &at, count);
      if (copied < 0) return fail(sys_error(errno, "copy"));
      if (copied == 0) return {};  // The file has shrunk.
    }
  }
  return {};
}

static std::vector<std::string> attribute_names(const std::string& path, decltype(::listxattr) list) {
  std::array<char, kMaxAttributeBytes> names;
  const ssize_t size = list(path.c_str(), names.data(), names.size());
  return size > 0 ? split({names.data(), static_cast<size_t>(size - 1)}, '\0') : std::vector<std::string>{};
}

static bool is_tied_to_overlay(const std::string& attribute) {
  return std::ranges::any_of(std::array{"origin", "impure", "nlink", "uuid"}, [&attribute](const char* name) {
    return attribute.ends_with(std::string(".overlay.") + name);
  });
}

// The order matters, because a change of the owner clears the setuid bit and the capabilities.
Result<> TreeCopy::copy_metadata(const Entry& entry) const {
  const char* target = entry.target.c_str();
  if (::lchown(target, entry.status.st_uid, entry.status.st_gid) != 0) return fail(sys_error(errno, "chown"));
  // The target may have inherited an ACL. An attribute that cannot be removed is a security label.
  for (const std::string& name : attribute_names(entry.target, ::llistxattr))
    ::lremovexattr(target, name.c_str());
  if (!S_ISLNK(entry.status.st_mode) && ::chmod(target, entry.status.st_mode & 07777) != 0)
    return fail(sys_error(errno, "chmod"));
  for (const std::string& name : attribute_names(entry.source, ::listxattr)) {
    if (name == "security.selinux" || (kind_ == Kind::kWritableLayer && is_tied_to_overlay(name))) continue;
    std::string value(kMaxAttributeBytes, '\0');
    const ssize_t size = ::getxattr(entry.source.c_str(), name.c_str(), value.data(), value.size());
    if (size >= 0 && ::lsetxattr(target, name.c_str(), value.data(), static_cast<size_t>(size), 0) != 0)
      return fail(sys_error(errno, "setxattr", name));
  }
  const std::array times{entry.status.st_atim, entry.status.st_mtim};
  if (::utimensat(AT_FDCWD, target, times.data(), AT_SYMLINK_NOFOLLOW) != 0)
    return fail(sys_error(errno, "utimensat"));
  return {};
}

Result<> TreeCopy::copy_file(const Entry& entry) {
  const struct stat& status = entry.status;
  const FileId file{status.st_dev, status.st_ino};
  if (status.st_nlink > 1)
    if (const auto [first, is_first] = first_links_.emplace(file, entry.path); !is_first) {
      TRYV(remove_tree(entry.target));
      const bool is_linked = ::link((target_ + first->second).c_str(), entry.target.c_str()) == 0;
      return is_linked ? Result<>{} : fail(sys_error(errno, "link"));
    }
  const Version version{file, nanoseconds(status.st_ctim)};
  const bool is_settled = version.ctime_ns < started_ns_ - kTimestampMarginNs;
  if (is_settled) copied_[entry.path] = version;
  if (const auto before = copied_before_.find(entry.path);
      before != copied_before_.end() && before->second == version)
    return {};

  TRYV(remove_tree(entry.target));
  if (S_ISREG(status.st_mode)) {
    if (auto copied = copy_content(entry.source, entry.target, status.st_size, is_settled); !copied) {
      ::unlink(entry.target.c_str());  // It would look complete, and may fill the disk.
      return copied;
    }
  } else if (S_ISLNK(status.st_mode)) {
    if (::symlink(entry.link_target.c_str(), entry.target.c_str()) != 0)
      return fail(sys_error(errno, "symlink"));
  } else if (::mknod(entry.target.c_str(), status.st_mode, status.st_rdev) != 0) {
    return fail(sys_error(errno, "mknod"));
  }
  return copy_metadata(entry);
}

Result<> TreeCopy::copy_directory(const Entry& entry) {
  const auto open_target = [&entry] {
    return Fd(::open(entry.target.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  };
  Fd target = open_target();
  if (!target) {
    TRYV(about("copy", source_ + entry.path, remove_tree(entry.target)));
    if (::mkdir(entry.target.c_str(), 0700) == 0) target = open_target();
    if (!target) return fail(sys_error(errno, "mkdir", target_ + entry.path));
  }
  const std::string target_dir = descriptor_path(target.get());
  TRY(const auto names, about("copy", source_ + entry.path, read_names(entry.source)));
  TRY(const auto old_names, about("copy", source_ + entry.path, read_names(target_dir)));
  for (const std::string& name : old_names)
    if (!names.contains(name)) TRYV(remove_tree(target_dir + "/" + name));
  for (const std::string& name : names)
    TRYV(copy_entry(entry.source + "/" + name, target_dir + "/" + name, entry.path + "/" + name));
  return about("copy", source_ + entry.path, copy_metadata(entry));
}

Result<> TreeCopy::copy_entry(const std::string& source, const std::string& target, const std::string& path) {
  const Fd file(::open(source.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  if (!file && errno == ENOENT && !path.empty()) return remove_tree(target);
  Entry entry{.source = descriptor_path(file.get()), .target = target, .path = path};
  if (!file || ::fstat(file.get(), &entry.status) != 0) return fail(sys_error(errno, "open", source_ + path));
  if (S_ISDIR(entry.status.st_mode)) return copy_directory(entry);
  if (S_ISLNK(entry.status.st_mode)) {
    entry.link_target.resize(PATH_MAX);
    const ssize_t size = ::readlinkat(file.get(), "", entry.link_target.data(), PATH_MAX);
    if (size < 0) return fail(sys_error(errno, "readlink", source_ + path));
    entry.link_target.resize(static_cast<size_t>(size));
  }
  return about("copy", source_ + path, copy_file(entry));
}

Result<> TreeCopy::run() {
  started_ns_ = std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count();
  copied_before_ = std::exchange(copied_, {});
  first_links_.clear();
  TRYV(make_dirs(std::filesystem::path(target_).parent_path()));
  auto copied = copy_entry(source_, target_, "");
  if (!copied) copied_.clear();
  return copied;
}

int64_t tree_bytes(const std::string& path) {
  int64_t bytes = 0;
  std::set<std::pair<dev_t, ino_t>> linked;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator it(path, error), end; !error && it != end;
       it.increment(error))
    if (struct stat status{}; ::lstat(it->path().c_str(), &status) == 0)
      if (status.st_nlink == 1 || linked.emplace(status.st_dev, status.st_ino).second)
        bytes += status.st_blocks * 512;
  return bytes;
}

}  // namespace panal::migration
