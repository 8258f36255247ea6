#include "sys/disk/mount_table.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>

#include "base/mount_path.h"
#include "base/text.h"

namespace panal {

MountedFileSystems parse_mount_info(std::string_view text) {
  MountedFileSystems mounts;
  std::map<std::string, std::string> first_mount_points;  // by device
  for (const auto& line : split(text, '\n')) {
    const auto fields = split(line, ' ');  // id parent device root path options [tags] - type source options
    const auto separator = std::ranges::find(fields, "-");
    if (separator - fields.begin() < 6 || fields.end() - separator < 3) continue;
    const std::string mount_point = unescape_mount_path(fields[4]);
    mounts[mount_point] = {
        .device = fields[2],
        .mount_point = first_mount_points.try_emplace(fields[2], mount_point).first->second,
        .type = separator[1],
        .source = unescape_mount_path(separator[2])};
  }
  return mounts;
}

std::shared_ptr<const MountedFileSystems> MountTableCache::read() {
  constexpr const char* kMountInfo = "/proc/self/mountinfo";
  const std::lock_guard lock(mutex_);
  if (!changes_) changes_ = Fd(::open(kMountInfo, O_RDONLY | O_CLOEXEC));
  // The kernel reports each change once, so the poll must precede the reading.
  pollfd change{.fd = changes_.get(), .events = POLLPRI};
  if (!changes_ || ::poll(&change, 1, 0) != 0) mounts_.reset();
  if (mounts_) return mounts_;

  const auto text = read_file(kMountInfo, /*limit_bytes=*/256 << 20);
  const auto mounts = std::make_shared<const MountedFileSystems>(parse_mount_info(text.value_or("")));
  if (text) mounts_ = mounts;
  return mounts;
}

// Not even SIGKILL ends a request that a FUSE server has read. A thread with such a request would keep the
// daemon from exiting, and its locks and sockets from a successor, so a child without descriptors makes it.
// statfs() is the call that no cache of the kernel answers.
void probe_file_system(const std::string& path) {
  const char* const name = path.c_str();
  struct statfs info{};
  // NOLINTBEGIN(clang-analyzer-security.insecureAPI.vfork, clang-analyzer-unix.Vfork): only system calls
  const pid_t child = ::vfork();  // NOLINT(bugprone-unsafe-functions): only this thread waits
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::prctl(PR_SET_NAME, "panal-probe");
    if (::syscall(SYS_close_range, 0U, ~0U, 0U) != 0) ::_exit(1);  // It needs Linux 5.9.
    ::statfs(name, &info);
    ::_exit(0);
  }
  // NOLINTEND(clang-analyzer-security.insecureAPI.vfork, clang-analyzer-unix.Vfork)
  int status = 0;
  if (child < 0 || (::waitpid(child, &status, 0) == child && status != 0)) ::statfs(name, &info);
}

}  // namespace panal
