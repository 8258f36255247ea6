// Fixtures for the tests of the pool and the watchdog. They need root.
#pragma once
#include <fcntl.h>
#include <linux/magic.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/statfs.h>
#include <sys/wait.h>

#include <cstdlib>
#include <functional>

#include "base/fd.h"
#include "sys/process/find_program.h"
#include "sys/volumes/freezer.h"

#include <doctest/doctest.h>

namespace panal::test {

inline bool can_mount_pools() {
  return ::geteuid() == 0 && exists("/dev/loop-control") && !find_program("mkfs.xfs").empty();
}

// A pool on XFS or btrfs needs no image.
inline bool can_mount_images() {
  struct statfs info{};
  if (!can_mount_pools() || ::statfs("/var/tmp", &info) != 0) return false;
  const auto type = static_cast<uint32_t>(info.f_type);
  return type != XFS_SUPER_MAGIC && type != BTRFS_SUPER_MAGIC;
}

// A temporary directory in a private mount namespace, so that even a crash leaves no mount or loop device.
struct PrivateDirectory {
  PrivateDirectory() {
    REQUIRE(::unshare(CLONE_NEWNS) == 0);
    REQUIRE(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0);
    REQUIRE(::mkdtemp(path.data()));
    REQUIRE(::mount(path.c_str(), path.c_str(), nullptr, MS_BIND, nullptr) == 0);
  }
  ~PrivateDirectory() {
    ::umount2(path.c_str(), MNT_DETACH);  // This includes the mounts below it.
    (void)remove_tree(path);
  }
  std::string path = "/var/tmp/panal-pool-test-XXXXXX";
};

// Returns a root for each version of the freezer that this host has.
inline std::vector<std::string> freezer_roots() {
  std::vector<std::string> roots;
  if (::geteuid() != 0) return roots;
  if (exists("/sys/fs/cgroup/freezer") || exists("/sys/fs/cgroup/cgroup.controllers"))
    roots.emplace_back("/sys/fs/cgroup");
  if (exists("/sys/fs/cgroup/unified/cgroup.controllers")) roots.emplace_back("/sys/fs/cgroup/unified");
  return roots;
}

// A child process in a cgroup of its own, which calls `step` in a loop. `step` must not allocate memory.
class CgroupProcess {
 public:
  explicit CgroupProcess(
      const std::string& root, const std::function<void()>& step = [] { ::pause(); })
      : pid_(start(step)), cgroup("/panal-pool-test-" + std::to_string(pid_)), freezer(cgroup, root) {
    dir_ = root + (exists(root + "/cgroup.controllers") ? "" : "/freezer") + cgroup;
    CHECK(make_dirs(dir_));
    CHECK(write_file(dir_ + "/cgroup.procs", std::to_string(pid_)));
  }
  ~CgroupProcess() {
    if (pid_ > 0) ::kill(pid_, SIGKILL);
    freezer.thaw();
    if (pid_ > 0) wait();
    ::rmdir(dir_.c_str());
  }
  int wait() {
    int status = 0;
    ::waitpid(std::exchange(pid_, -1), &status, 0);
    return status;
  }

 private:
  static pid_t start(const std::function<void()>& step) {
    if (const pid_t pid = ::fork(); pid != 0) return pid;
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (;;) step();
  }

  pid_t pid_;
  std::string dir_;

 public:
  const std::string cgroup;
  const Freezer freezer;
};

}  // namespace panal::test
