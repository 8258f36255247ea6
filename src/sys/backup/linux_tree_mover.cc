#include "sys/backup/linux_tree_mover.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <linux/openat2.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cstdio>
#include <ranges>

#include "base/in_root.h"
#include "base/text.h"

namespace panal {
namespace {

constexpr int kMaxCopiedDepth = 256;

// A name in an open directory.
struct DirEntry {
  int dir;
  std::string name;

  std::optional<struct stat> stat() const {
    struct stat info{};
    if (::fstatat(dir, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) return std::nullopt;
    return info;
  }
  Result<Fd> open(uint64_t flags) const {
    Fd fd = open_resolved(dir, name, flags | O_CLOEXEC, RESOLVE_NO_SYMLINKS);
    if (fd) return fd;
    if (errno == ELOOP) return fail(Code::kConflict, "a symbolic link leads to " + name);
    return fail(sys_error(errno, "open", name));
  }
  Result<Fd> open_dir() const { return open(O_RDONLY | O_DIRECTORY); }
  Result<Fd> create_dir() const {
    if (::mkdirat(dir, name.c_str(), 0700) != 0 && errno != EEXIST)
      return fail(sys_error(errno, "mkdir", name));
    return open_dir();
  }
  // NFS lacks RENAME_NOREPLACE.
  Result<> rename_to(const DirEntry& other) const {
    if (other.stat()) return fail(sys_error(EEXIST, "rename to", other.name));
    if (::renameat(dir, name.c_str(), other.dir, other.name.c_str()) == 0) return {};
    return fail(sys_error(errno, "rename", name));
  }
};

std::string path_of_open_dir(int fd) { return "/proc/self/fd/" + std::to_string(fd) + "/"; }
std::string last_component(const std::string& path) { return path.substr(path.rfind('/') + 1); }
std::string parent_path(const std::string& path) {
  return path.substr(0, std::max<size_t>(path.rfind('/'), 1));
}
Result<Fd> open_parent_dir(const std::string& path) {
  return DirEntry{AT_FDCWD, parent_path(path)}.open_dir();
}

// Some network file systems cannot sync a directory.
Result<> sync_open_dir(int fd, const std::string& name) {
  if (::fsync(fd) == 0 || errno == EINVAL || errno == ENOTSUP) return {};
  return fail(sys_error(errno, "sync", name));
}

std::vector<std::string> list_attribute_names(int fd) {
  std::string names(XATTR_LIST_MAX, '\0');
  names.resize(static_cast<size_t>(std::max<ssize_t>(::flistxattr(fd, names.data(), names.size()), 1)) - 1);
  return names.empty() ? std::vector<std::string>() : split(names, '\0');
}

// The destination may not support an extended attribute.
Result<> copy_metadata(int from, int to, const struct stat& info, const std::string& name) {
  if (::fchown(to, info.st_uid, info.st_gid) != 0) return fail(sys_error(errno, "chown", name));
  for (const std::string& key : list_attribute_names(to))
    if (!key.starts_with("security.")) (void)::fremovexattr(to, key.c_str());
  for (const std::string& key : list_attribute_names(from)) {
    std::string value(XATTR_SIZE_MAX, '\0');
    if (const ssize_t size = ::fgetxattr(from, key.c_str(), value.data(), value.size()); size >= 0)
      (void)::fsetxattr(to, key.c_str(), value.data(), static_cast<size_t>(size), 0);
  }
  const timespec times[] = {info.st_atim, info.st_mtim};
  if (::fchmod(to, info.st_mode & 07777) != 0 || ::futimens(to, times) != 0)
    return fail(sys_error(errno, "set the mode and times of", name));
  return {};
}

Result<> move_entries_below(int from, int to, const std::vector<std::string>& kept,
                            const std::string& prefix) {
  struct stat own{};
  if (::fstat(from, &own) != 0) return fail(sys_error(errno, "stat", prefix));
  TRY(const auto names, list_dir(path_of_open_dir(from)));
  for (const std::string& name : names) {
    const std::string path = prefix + name;
    if (path == "lost+found" || belongs_to_restore(name) || std::ranges::count(kept, path) > 0) continue;
    const DirEntry source{from, name}, destination{to, name};
    const auto is_below = [&path](const std::string& other) { return other.starts_with(path + "/"); };
    const auto info = source.stat();
    if (std::ranges::none_of(kept, is_below) || !info || !S_ISDIR(info->st_mode)) {
      TRYV(source.rename_to(destination));
      continue;
    }
    TRY(const Fd inner_from, source.open_dir());
    TRY(const Fd inner_to, destination.create_dir());
    TRYV(move_entries_below(inner_from.get(), inner_to.get(), kept, path + "/"));
    (void)::unlinkat(from, name.c_str(), AT_REMOVEDIR);  // It stays if it has a kept path.
  }
  TRYV(copy_metadata(from, to, own, prefix + "."));
  TRYV(sync_open_dir(to, prefix + "."));
  return sync_open_dir(from, prefix + ".");
}

Result<> copy_special_file(const DirEntry& from, const DirEntry& to, const struct stat& info) {
  const char* name = to.name.c_str();
  char target[PATH_MAX + 1] = {};
  const bool is_created = S_ISLNK(info.st_mode)
                              ? ::readlinkat(from.dir, from.name.c_str(), target, PATH_MAX) >= 0 &&
                                    ::symlinkat(target, to.dir, name) == 0
                              : ::mknodat(to.dir, name, info.st_mode, info.st_rdev) == 0 &&
                                    ::fchmodat(to.dir, name, info.st_mode & 0777, AT_SYMLINK_NOFOLLOW) == 0;
  if (is_created && ::fchownat(to.dir, name, info.st_uid, info.st_gid, AT_SYMLINK_NOFOLLOW) == 0) return {};
  return fail(sys_error(errno, "copy", from.name));
}

Result<> copy_dir_entry(const DirEntry& from, const DirEntry& to, int depth) {
  const auto info = from.stat();
  if (!info) return fail(sys_error(errno, "stat", from.name));
  if (!S_ISDIR(info->st_mode) && !S_ISREG(info->st_mode)) return copy_special_file(from, to, *info);
  TRY(const Fd source, from.open(O_RDONLY));
  if (S_ISDIR(info->st_mode)) {
    if (depth == kMaxCopiedDepth) return fail(Code::kTooLarge, "it has more than 256 levels of directories");
    TRY(const Fd copy, to.create_dir());
    TRY(const auto names, list_dir(path_of_open_dir(source.get())));
    for (const std::string& name : names)
      TRYV(copy_dir_entry({source.get(), name}, {copy.get(), name}, depth + 1));
    return copy_metadata(source.get(), copy.get(), *info, from.name);
  }
  const Fd copy(::openat(to.dir, to.name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  ssize_t count = copy ? 1 : -1;
  while (count > 0) count = ::sendfile(copy.get(), source.get(), nullptr, size_t{1} << 30);
  if (count < 0) return fail(sys_error(errno, "copy", from.name));
  return copy_metadata(source.get(), copy.get(), *info, from.name);
}

}  // namespace

Result<> LinuxTreeMover::move_entries(const std::string& from, const std::string& to,
                                      const std::vector<std::string>& kept) {
  TRY(const Fd source, DirEntry{AT_FDCWD, from}.open_dir());
  TRY(const Fd destination, DirEntry{AT_FDCWD, to}.open_dir());
  return move_entries_below(source.get(), destination.get(), kept, /*prefix=*/"");
}

Result<std::string> LinuxTreeMover::place(const std::string& from, const std::string& to,
                                          const std::string& saved_as,
                                          const std::vector<std::string>& suffixes) {
  TRY(const Fd source_dir, open_parent_dir(from));
  TRY(const Fd dir, open_parent_dir(to));
  const auto entry = [&dir](const std::string& path) { return DirEntry{dir.get(), last_component(path)}; };
  const std::string staged = kStagedSuffix + std::string("-file");
  std::vector<std::string> parts = suffixes;
  parts.insert(parts.begin(), "");
  // The next restore into this directory tries again.
  const auto remove_staged = [&] {
    for (const std::string& part : parts) (void)remove_tree(path_of_open_dir(dir.get()) + staged + part);
  };

  // All old parts leave before a new one arrives, and the main file is present whenever another part is. Not
  // even a crash thus mixes the two versions.
  std::string first_saved;
  const auto exchange = [&]() -> Result<> {
    for (const std::string& part : parts)
      if (const DirEntry source{source_dir.get(), last_component(from + part)};
          (part.empty() || source.stat()) && !source.rename_to(entry(staged + part)))
        TRYV(copy_dir_entry(source, entry(staged + part), /*depth=*/0));
    if (::syncfs(dir.get()) != 0) return fail(sys_error(errno, "sync", to));
    for (const std::string& part : parts | std::views::reverse) {
      if (!entry(to + part).stat()) continue;
      TRYV(entry(to + part).rename_to(entry(saved_as + part)));
      first_saved = saved_as + part;
    }
    for (const std::string& part : parts)
      if (part.empty() || entry(staged + part).stat()) TRYV(entry(staged + part).rename_to(entry(to + part)));
    return {};
  };
  remove_staged();
  Result<> placed = exchange();
  if (!placed) remove_staged();
  TRYV(std::move(placed));
  (void)sync_open_dir(dir.get(), to);  // The files are in place.
  return first_saved;
}

Result<> LinuxTreeMover::remove_tree(const std::string& path) { return remove_synced(path); }

Result<> LinuxTreeMover::remove_file(const std::string& path) {
  TRY(const Fd dir, open_parent_dir(path));
  if (::unlinkat(dir.get(), last_component(path).c_str(), 0) == 0 || errno == ENOENT) return {};
  return fail(sys_error(errno, "remove", path));
}

Result<> make_synced_dirs(const std::string& path) {
  const Result<Fd> existing = DirEntry{AT_FDCWD, path}.open_dir();
  if (existing) return {};
  if (existing.error().code != Code::kNotFound) return fail(existing.error());
  TRYV(make_synced_dirs(parent_path(path)));
  TRY(const Fd parent, open_parent_dir(path));
  TRYV((DirEntry{parent.get(), last_component(path)}.create_dir()));
  return sync_open_dir(parent.get(), parent_path(path));
}

Result<> move_synced(const std::string& from, const std::string& to, const std::vector<std::string>& kept) {
  const Result<Fd> moved = DirEntry{AT_FDCWD, from}.open(O_PATH | O_NOFOLLOW);
  if (!moved && moved.error().code != Code::kNotFound) return fail(moved.error());
  if (!moved) {
    TRYV((DirEntry{AT_FDCWD, to}.open(O_PATH | O_NOFOLLOW)));
  } else if (struct stat info{}; ::fstat(moved->get(), &info) == 0 && S_ISDIR(info.st_mode)) {
    TRYV(make_synced_dirs(to));
    return LinuxTreeMover().move_entries(from, to, kept);
  }

  TRYV(make_synced_dirs(parent_path(to)));
  TRY(const Fd destination, open_parent_dir(to));
  if (moved) {
    TRY(const Fd source, open_parent_dir(from));
    TRYV((DirEntry{source.get(), last_component(from)}.rename_to({destination.get(), last_component(to)})));
    TRYV(sync_open_dir(source.get(), from));
  }
  return sync_open_dir(destination.get(), to);
}

Result<> remove_synced(const std::string& path) {
  const Result<Fd> parent = open_parent_dir(path);
  if (!parent) return parent.error().code == Code::kNotFound ? Result<>{} : fail(parent.error());
  const DirEntry entry{parent->get(), last_component(path)};
  if (!entry.stat()) return errno == ENOENT ? Result<>{} : fail(sys_error(errno, "stat", path));
  if (const Result<> removed = remove_tree(path_of_open_dir(entry.dir) + entry.name); !removed)
    return fail(wrap(path, removed.error()));
  return sync_open_dir(entry.dir, path);
}

}  // namespace panal
