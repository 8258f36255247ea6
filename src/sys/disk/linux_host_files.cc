#include "sys/disk/linux_host_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/mount.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <climits>
#include <cstdio>
#include <filesystem>

#include "base/fd.h"
#include "base/in_root.h"

namespace panal {

static Result<> result_of_call(int status, const char* call, const std::string& path) {
  if (status != 0) return fail(sys_error(errno, call, path));
  return {};
}

static int at_flags(HostFiles::Symlink symlink) {
  return symlink == HostFiles::Symlink::kNoFollow ? AT_SYMLINK_NOFOLLOW : 0;
}

Result<FileInfo> LinuxHostFiles::stat(const std::string& path, Symlink symlink) {
  struct stat info{};
  TRYV(result_of_call(::fstatat(AT_FDCWD, path.c_str(), &info, at_flags(symlink)),
                      symlink == Symlink::kFollow ? "stat" : "lstat", path));
  return FileInfo{info.st_mode, info.st_uid,         info.st_gid,
                  info.st_size, major(info.st_rdev), minor(info.st_rdev)};
}

Result<std::vector<std::string>> LinuxHostFiles::list_dir(const std::string& path) {
  return panal::list_dir(path);
}

Result<bool> LinuxHostFiles::is_empty_dir(const std::string& path) {
  std::error_code error;
  const std::filesystem::directory_iterator first(path, error);
  if (error) return fail(sys_error(error.value(), "open", path));
  return first == std::filesystem::directory_iterator();
}

Result<std::string> LinuxHostFiles::read_file(const std::string& path, size_t limit_bytes) {
  return panal::read_file(path, limit_bytes);
}

Result<std::string> LinuxHostFiles::real_path(const std::string& path) {
  std::error_code error;
  std::string real = std::filesystem::canonical(path, error).string();
  if (error) return fail(sys_error(error.value(), "stat", path));
  return real;
}

std::string LinuxHostFiles::read_link_in_root(const std::string& root, const std::string& path) {
  const auto dir = open_root(root);
  if (!dir) return "";
  const auto link = open_in_root(dir->get(), path, O_PATH | O_NOFOLLOW);
  char target[PATH_MAX];
  const ssize_t length = link ? ::readlinkat(link->get(), "", target, sizeof target) : -1;
  return length > 0 ? std::string(target, static_cast<size_t>(length)) : "";
}

Result<bool> LinuxHostFiles::escapes_root(const std::string& root, const std::string& path) {
  TRY(const Fd dir, open_root(root));
  // With RESOLVE_BENEATH, EXDEV means that the path leaves the root. Other errors do not count.
  return !open_resolved(dir.get(), path, O_PATH, RESOLVE_BENEATH) && errno == EXDEV;
}

Result<> LinuxHostFiles::write_file(const std::string& path, std::string_view data, int mode) {
  return panal::write_file(path, data, mode);
}

Result<> LinuxHostFiles::make_dirs(const std::string& path, int mode) { return panal::make_dirs(path, mode); }

Result<> LinuxHostFiles::symlink(const std::string& target, const std::string& path) {
  return result_of_call(::symlink(target.c_str(), path.c_str()), "symlink", path);
}

Result<> LinuxHostFiles::chown(const std::string& path, uint32_t uid, uint32_t gid, Symlink symlink) {
  return result_of_call(::fchownat(AT_FDCWD, path.c_str(), uid, gid, at_flags(symlink)), "chown", path);
}

Result<> LinuxHostFiles::chmod(const std::string& path, uint32_t mode) {
  return result_of_call(::chmod(path.c_str(), mode), "chmod", path);
}

Result<> LinuxHostFiles::rename(const std::string& from, const std::string& to) {
  return result_of_call(::rename(from.c_str(), to.c_str()), "rename", from);
}

Result<> LinuxHostFiles::remove_file(const std::string& path) {
  return result_of_call(::unlink(path.c_str()), "unlink", path);
}

Result<> LinuxHostFiles::remove_dir(const std::string& path) {
  return result_of_call(::rmdir(path.c_str()), "rmdir", path);
}

Result<> LinuxHostFiles::remove_tree(const std::string& path) { return panal::remove_tree(path); }

static constexpr size_t kMaxHeldFiles = 32;
static constexpr off_t kMaxHeldFileBytes = 64 << 10;

// Appends the small entries of a directory to `held`. O_PATH opens no device or FIFO, and neither symlinks
// nor mounts are followed, because a container controls part of the tree.
static void hold_small_entries(int directory, std::vector<Fd>& held) {
  Fd readable(::openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const std::unique_ptr<DIR, int (*)(DIR*)> entries(readable ? ::fdopendir(readable.get()) : nullptr,
                                                    ::closedir);
  if (!entries) return;
  readable.release();
  for (size_t seen = 0; seen < kMaxHeldFiles && held.size() < kMaxHeldFiles; ++seen) {
    const dirent* entry = ::readdir(entries.get());
    if (!entry) return;
    if (const std::string_view name = entry->d_name; name == "." || name == "..") continue;
    Fd fd = open_resolved(directory, entry->d_name, O_PATH | O_NOFOLLOW, RESOLVE_NO_XDEV);
    struct stat info{};
    // An entry without blocks has nothing to free. st_blocks counts units of 512 bytes.
    if (fd && ::fstat(fd.get(), &info) == 0 && info.st_blocks > 0 &&
        info.st_blocks * 512 <= kMaxHeldFileBytes)
      held.push_back(std::move(fd));
  }
}

// Keeps the topmost entries of a tree open while the result lives. Their blocks are freed only then, which
// postpones the slow part of removing them.
std::shared_ptr<void> LinuxHostFiles::hold_small_files(const std::string& path) {
  const auto held = std::make_shared<std::vector<Fd>>();
  if (Fd top(::open(path.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)); top)
    held->push_back(std::move(top));
  for (size_t i = 0; i < held->size() && held->size() < kMaxHeldFiles; ++i)  // breadth first
    hold_small_entries((*held)[i].get(), *held);
  return held;
}

Result<std::vector<std::string>> LinuxHostFiles::mount_flags(const std::string& path) {
  struct statvfs info{};
  TRYV(result_of_call(::statvfs(path.c_str(), &info), "statfs", path));
  std::vector<std::string> flags;
  for (const auto& [flag, name] : {std::pair<unsigned long, const char*>{ST_RDONLY, "ro"},
                                   {ST_NOSUID, "nosuid"},
                                   {ST_NODEV, "nodev"},
                                   {ST_NOEXEC, "noexec"}})
    if (info.f_flag & flag) flags.emplace_back(name);
  return flags;
}

Result<> LinuxHostFiles::make_mount_shared(const std::string& mount_point) {
  return result_of_call(::mount(nullptr, mount_point.c_str(), nullptr, MS_SHARED, nullptr),
                        "make mount shared", mount_point);
}

}  // namespace panal
