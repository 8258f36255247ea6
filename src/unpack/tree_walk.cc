#include "unpack/tree_walk.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cerrno>
#include <memory>

#include "base/text.h"
#include "image/overlay.h"
#include "unpack/size_limits.h"

namespace panal {

Result<std::vector<ListedEntry>> list_entries(int dir) {
  // The directory is opened again, because fdopendir() takes ownership of its descriptor and moves its
  // offset.
  std::unique_ptr<DIR, int (*)(DIR*)> list(
      ::fdopendir(::openat(dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)), ::closedir);
  if (!list) return fail(sys_error(errno, "opendir"));
  std::vector<ListedEntry> entries;
  for (;;) {
    errno = 0;
    const dirent* entry = ::readdir(list.get());
    if (!entry && errno) return fail(sys_error(errno, "readdir"));
    if (!entry) break;
    std::string name = entry->d_name;
    if (name == "." || name == "..") continue;
    if (entries.size() >= kMaxEntries) return fail(Code::kInvalid, "a directory contains too many files");
    entries.push_back({std::move(name), entry->d_type == DT_REG});
  }
  std::ranges::sort(entries, {}, &ListedEntry::name);
  return entries;
}

Result<std::vector<std::string>> list_names(int dir) {
  TRY(auto entries, list_entries(dir));
  std::vector<std::string> names;
  names.reserve(entries.size());
  for (auto& entry : entries) names.push_back(std::move(entry.name));
  return names;
}

Result<Fd> open_entry(int dir, const std::string& name, struct stat& info) {
  const mode_t kind = info.st_mode & S_IFMT;
  Fd fd(::openat(
      dir, name.c_str(),
      O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC | (kind == S_IFDIR ? O_DIRECTORY : 0)));
  // These errors mean that the entry has disappeared or become something else, such as a symlink or a socket.
  if (!fd && (errno == ENOENT || errno == ELOOP || errno == ENXIO || errno == ENOTDIR || errno == EISDIR))
    return fd;
  if (!fd || ::fstat(fd.get(), &info) != 0) return fail(sys_error(errno, "open", name));
  if ((info.st_mode & S_IFMT) != kind) fd.reset();
  return fd;
}

std::string read_attribute(int fd, const char* name) {
  std::string value(256, '\0');
  ssize_t size = ::fgetxattr(fd, name, value.data(), value.size());
  // Most values fit the small buffer. 64 KiB is the kernel's limit.
  if (size < 0 && errno == ERANGE) {
    value.resize(64 << 10);
    size = ::fgetxattr(fd, name, value.data(), value.size());
  }
  value.resize(size < 0 ? 0 : static_cast<size_t>(size));
  return value;
}

bool is_preserved_attribute(const std::string& name) {
  return name == "security.capability" || (name.starts_with("user.") && !is_overlay_attribute(name));
}

std::vector<std::pair<std::string, std::string>> read_preserved_attributes(int fd) {
  std::vector<std::pair<std::string, std::string>> out;
  const ssize_t size = ::flistxattr(fd, nullptr, 0);
  if (size <= 0) return out;
  std::string names(static_cast<size_t>(size), '\0');
  const ssize_t length = ::flistxattr(fd, names.data(), names.size());
  names.resize(length < 0 ? 0 : static_cast<size_t>(length));
  for (auto& name : split(names, '\0'))
    if (is_preserved_attribute(name))
      if (std::string value = read_attribute(fd, name.c_str()); !value.empty())
        out.emplace_back(std::move(name), std::move(value));
  std::ranges::sort(out);
  return out;
}

std::optional<std::string> read_link_target(int dir, const std::string& name) {
  std::string target(4096, '\0');
  const ssize_t size = ::readlinkat(dir, name.c_str(), target.data(), target.size());
  if (size < 0) return std::nullopt;
  target.resize(static_cast<size_t>(size));
  return target;
}

}  // namespace panal
