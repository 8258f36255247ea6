#include "base/in_root.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

#include "base/text.h"

namespace panal {

Fd open_resolved(int dir, const std::string& path, uint64_t flags, uint64_t resolve) {
  open_how how{.flags = flags | O_CLOEXEC, .mode = 0, .resolve = resolve};
  for (int attempts = 0;; ++attempts) {
    Fd fd(static_cast<int>(::syscall(SYS_openat2, dir, path.empty() ? "." : path.c_str(), &how, sizeof how)));
    if (fd || errno != EAGAIN || attempts == 1000) return fd;
  }
}

Result<Fd> open_root(const std::string& path) {
  Fd fd(::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!fd) return fail(sys_error(errno, "open", path));
  return fd;
}

Result<Fd> open_in_root(int root, const std::string& path, uint64_t flags) {
  Fd fd = open_resolved(root, path, flags, RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS);
  if (!fd) return fail(sys_error(errno, "open", path));
  return fd;
}

Result<Fd> open_file_in_root(int root, const std::string& path) {
  TRY(const Fd handle, open_in_root(root, path, O_PATH));
  struct stat info;
  if (::fstat(handle.get(), &info) != 0 || !S_ISREG(info.st_mode))
    return fail(Code::kInvalid, path + ": not a regular file");
  // Reopening the descriptor instead of the path guarantees that this is the file that was checked.
  Fd fd(::open(("/proc/self/fd/" + std::to_string(handle.get())).c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return fail(sys_error(errno, "open", path));
  return fd;
}

// Returns the path below `root` that the symlink `parent`/`name` points to, or nullopt if it is not a
// symlink.
static std::optional<std::string> link_target(int root, const std::string& parent, const std::string& name) {
  const auto dir = open_in_root(root, parent, O_PATH | O_DIRECTORY);
  char text[PATH_MAX];
  const ssize_t length = dir ? ::readlinkat(dir->get(), name.c_str(), text, sizeof text) : -1;
  if (length <= 0) return {};
  const std::string target(text, static_cast<size_t>(length));
  return target[0] == '/' ? target : parent + "/" + target;
}

// Creates the missing components of `path` and returns it without empty and "." components.
static Result<std::string> make_path_components(
    int root, const std::string& path,
    int links_left = 40) {  // the kernel's limit for nested symlinks
  std::string prefix;
  for (const auto& component : split(path, '/')) {
    if (component.empty() || component == ".") continue;
    const std::string next = prefix + "/" + component;
    if (auto existing = open_in_root(root, next, O_PATH); !existing) {
      if (existing.error().code != Code::kNotFound) return fail(existing.error());
      // A symlink that fails to open is dangling, so its target is created instead.
      if (const auto target = link_target(root, prefix, component)) {
        if (links_left == 0) return fail(sys_error(ELOOP, "mkdir", next));
        TRYV(make_path_components(root, *target, links_left - 1));
      } else {
        TRY(const Fd parent, open_in_root(root, prefix, O_PATH | O_DIRECTORY));
        if (::mkdirat(parent.get(), component.c_str(), 0755) == 0) {
          const Fd created =
              open_resolved(parent.get(), component.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW, 0);
          if (created) TRYV(restore_masked_mode(created.get(), next, 0755));
        } else if (errno != EEXIST) {
          return fail(sys_error(errno, "mkdir", next));
        }
      }
    }
    prefix = next;
  }
  return prefix;
}

Result<Fd> make_dirs_in_root(int root, const std::string& path) {
  TRY(const std::string created, make_path_components(root, path));
  return open_in_root(root, created, O_PATH | O_DIRECTORY);
}

}  // namespace panal
