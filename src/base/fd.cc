#include "base/fd.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <memory>

#include "base/in_root.h"

namespace panal {

Result<std::pair<Fd, Fd>> make_pipe() {
  int fds[2];
  if (::pipe2(fds, O_CLOEXEC) != 0) return fail(sys_error(errno, "pipe2"));
  return std::pair{Fd(fds[0]), Fd(fds[1])};
}

static std::string describe_size_limit(size_t bytes) {
  constexpr size_t kKibibyte = 1 << 10, kMebibyte = 1 << 20;
  if (bytes % kMebibyte == 0) return std::to_string(bytes / kMebibyte) + " MiB";
  if (bytes % kKibibyte == 0) return std::to_string(bytes / kKibibyte) + " KiB";
  return std::to_string(bytes) + " bytes";
}

Result<std::string> read_all(int fd, size_t limit_bytes) {
  std::string out;
  char buf[16384];
  for (;;) {
    const ssize_t n = ::read(fd, buf, sizeof buf);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return fail(sys_error(errno, "read"));
    if (n == 0) return out;
    if (out.size() + static_cast<size_t>(n) > limit_bytes)
      return fail(Code::kTooLarge,
                  "read: the data exceeds the size limit of " + describe_size_limit(limit_bytes));
    out.append(buf, static_cast<size_t>(n));
  }
}

Result<std::string> read_file(const std::string& path, size_t limit_bytes) {
  Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return fail(sys_error(errno, "open", path));
  auto data = read_all(fd.get(), limit_bytes);
  if (!data) return fail(wrap(path, data.error()));
  return data;
}

Result<> write_all(int fd, std::string_view data) {
  while (!data.empty()) {
    const ssize_t n = ::write(fd, data.data(), data.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return fail(sys_error(errno, "write"));
    data.remove_prefix(static_cast<size_t>(n));
  }
  return {};
}

Result<> restore_masked_mode(int fd, const std::string& path, int mode) {
  // The umask is assumed to remove only group and other bits.
  if ((mode & 077) == 0) return {};
  struct stat info{};
  if (::fstat(fd, &info) != 0) return fail(sys_error(errno, "stat", path));
  const auto wanted_mode = static_cast<mode_t>(mode);
  // This also covers file systems that do not support modes.
  if ((info.st_mode & wanted_mode) == wanted_mode) return {};
  if (::fchmod(fd, wanted_mode | (info.st_mode & 07000)) != 0) return fail(sys_error(errno, "chmod", path));
  return {};
}

Result<> write_file(const std::string& path, std::string_view data, int mode) {
  Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode));
  if (!fd) return fail(sys_error(errno, "open", path));
  TRYV(restore_masked_mode(fd.get(), path, mode));
  if (auto written = write_all(fd.get(), data); !written) return fail(wrap(path, written.error()));
  return {};
}

Result<> write_file_atomic(const std::string& path, std::string_view data, int mode) {
  const std::string temp = path + ".new";
  Fd fd(::open(temp.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode));
  if (!fd) return fail(sys_error(errno, "open", temp));
  TRYV(restore_masked_mode(fd.get(), temp, mode));
  if (auto written = write_all(fd.get(), data); !written) return fail(wrap(temp, written.error()));
  if (::fsync(fd.get()) != 0) return fail(sys_error(errno, "fsync", temp));
  if (::rename(temp.c_str(), path.c_str()) != 0) return fail(sys_error(errno, "rename", temp));
  const auto slash = path.rfind('/');
  Fd dir(::open(slash == std::string::npos ? "." : path.substr(0, slash + 1).c_str(),
                O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  // The rename has taken effect, so a failure to sync it can only bring back the old content after a crash.
  if (dir) (void)::fsync(dir.get());
  return {};
}

Result<> make_dirs(const std::string& path, int mode) {
  for (size_t end = 1; end <= path.size(); ++end) {
    if (end != path.size() && path[end] != '/') continue;
    const std::string prefix = path.substr(0, end);
    if (::mkdir(prefix.c_str(), mode) == 0) {
      const Fd created(::open(prefix.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
      if (!created) return fail(sys_error(errno, "open", prefix));
      TRYV(restore_masked_mode(created.get(), prefix, mode));
    } else if (errno != EEXIST) {
      return fail(sys_error(errno, "mkdir", prefix));
    }
  }
  return {};
}

namespace {

constexpr size_t kMaxOpenDirectories = 32;

// Removes a directory tree with a bounded number of descriptors and bounded memory, because a container can
// create a tree of any depth. `levels_` holds the open directories from the top to the current one.
class TreeRemover {
 public:
  explicit TreeRemover(const std::string& path) : path_(path) {}
  Result<> run();

 private:
  struct Level {
    std::unique_ptr<DIR, int (*)(DIR*)> dir;
    std::string name;
    int fd() const { return ::dirfd(dir.get()); }
  };
  Result<> enter_directory(const char* name);
  Result<> remove_entry(const dirent& entry);
  Result<> move_to_top(const char* name);
  Result<> leave_directory();
  std::unexpected<Error> errno_error(const char* name) const;

  const std::string& path_;
  std::vector<Level> levels_;
  bool has_moved_entries_ = false;  // The top directory has gained entries since it was last rewound.
  uint64_t next_name_ = 0;
};

std::unexpected<Error> TreeRemover::errno_error(const char* name) const {
  // EXDEV means that the entry is a mount point, which rmdir reports as EBUSY.
  const int error = errno == EXDEV ? EBUSY : errno;
  std::string location = path_;
  for (size_t i = 1; i < levels_.size(); ++i) location += "/" + levels_[i].name;
  return fail(sys_error(error, "remove", *name ? location + "/" + name : location));
}

Result<> TreeRemover::enter_directory(const char* name) {
  Fd fd = open_resolved(levels_.back().fd(), name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW, RESOLVE_NO_XDEV);
  DIR* dir = fd ? ::fdopendir(fd.get()) : nullptr;
  if (!dir && errno == ENOENT) return {};
  if (!dir) return errno_error(name);
  fd.release();
  levels_.push_back({{dir, ::closedir}, name});
  return {};
}

Result<> TreeRemover::remove_entry(const dirent& entry) {
  const char* name = entry.d_name;
  if (entry.d_type != DT_DIR) {
    if (::unlinkat(levels_.back().fd(), name, 0) == 0 || errno == ENOENT) return {};
    // A file system may not report entry types, so the entry can still be a directory.
    if (errno != EISDIR) return errno_error(name);
  }
  return levels_.size() < kMaxOpenDirectories ? enter_directory(name) : move_to_top(name);
}

// Moves a directory that is too deep to the top, where a later pass removes it. Names that are in use are
// skipped, because rename never replaces a file or a non-empty directory with a directory.
Result<> TreeRemover::move_to_top(const char* name) {
  for (;;) {
    const std::string new_name = std::to_string(next_name_++);
    if (::renameat(levels_.back().fd(), name, levels_.front().fd(), new_name.c_str()) == 0) break;
    if (errno == ENOENT) return {};
    if (errno != EEXIST && errno != ENOTEMPTY && errno != ENOTDIR) return errno_error(name);
  }
  has_moved_entries_ = true;
  return {};
}

// Removes the current directory, which is now empty. The top directory is read again first if entries were
// moved into it.
Result<> TreeRemover::leave_directory() {
  if (levels_.size() > 1) {
    const Level finished = std::move(levels_.back());
    levels_.pop_back();
    if (::unlinkat(levels_.back().fd(), finished.name.c_str(), AT_REMOVEDIR) == 0 || errno == ENOENT)
      return {};
    return errno_error(finished.name.c_str());
  }
  if (std::exchange(has_moved_entries_, false)) {
    ::rewinddir(levels_.back().dir.get());
    return {};
  }
  levels_.pop_back();
  return ::rmdir(path_.c_str()) == 0 || errno == ENOENT ? Result<>{} : errno_error("");
}

Result<> TreeRemover::run() {
  DIR* top = nullptr;
  if (Fd fd(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)); fd) {
    top = ::fdopendir(fd.get());
    if (top) fd.release();
  }
  if (!top && errno == ENOENT) return {};
  if (!top && errno == ENOTDIR)  // The path, or one of its parents, is a file or a symlink.
    return ::unlink(path_.c_str()) == 0 || errno == ENOENT || errno == ENOTDIR ? Result<>{} : errno_error("");
  if (!top) return errno_error("");
  levels_.push_back({{top, ::closedir}, ""});
  while (!levels_.empty()) {
    errno = 0;
    const dirent* entry = ::readdir(levels_.back().dir.get());
    if (!entry && errno != 0) return errno_error("");
    if (!entry) {
      TRYV(leave_directory());
    } else if (const std::string_view name = entry->d_name; name != "." && name != "..") {
      TRYV(remove_entry(*entry));
    }
  }
  return {};
}

}  // namespace

Result<> remove_tree(const std::string& path) { return TreeRemover(path).run(); }

Result<std::vector<std::string>> list_dir(const std::string& path) {
  std::vector<std::string> out;
  std::error_code error;
  for (auto it = std::filesystem::directory_iterator(path, error);
       !error && it != std::filesystem::directory_iterator(); it.increment(error))
    out.push_back(it->path().filename());
  if (error) return fail(sys_error(error.value(), "read directory", path));
  std::sort(out.begin(), out.end());
  return out;
}

std::vector<std::string> list_dir_or_empty(const std::string& path) {
  return list_dir(path).value_or(std::vector<std::string>{});
}

bool exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

}  // namespace panal
