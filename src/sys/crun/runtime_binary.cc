#include "sys/crun/runtime_binary.h"

#include <fcntl.h>
#include <sys/mount.h>

namespace panal {

bool is_same_file(const struct stat& a, const struct stat& b) {
  return a.st_dev == b.st_dev && a.st_ino == b.st_ino && a.st_ctim.tv_sec == b.st_ctim.tv_sec &&
         a.st_ctim.tv_nsec == b.st_ctim.tv_nsec;
}

static Fd open_read_only_mount(const std::string& path) {
  Fd fd(::open_tree(AT_FDCWD, path.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC));
  mount_attr attributes{.attr_set = MOUNT_ATTR_RDONLY};
  if (fd && ::mount_setattr(fd.get(), "", AT_EMPTY_PATH, &attributes, sizeof attributes) != 0) fd.reset();
  return fd;
}

std::string RuntimeBinary::add_to(SpawnOptions& command, int fd_number) {
  struct stat current{};
  if (::stat(path_.c_str(), &current) != 0) return path_;
  if (!fd_ || !is_same_file(current, opened_stat_)) {
    fd_ = open_read_only_mount(path_);
    opened_stat_ = current;
  }
  if (!fd_) return path_;  // the kernel is too old
  command.fds.emplace_back(fd_.get(), fd_number);
  return "/proc/self/fd/" + std::to_string(fd_number);
}

}  // namespace panal
