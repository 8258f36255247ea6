#include "sys/volumes/watchdog.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/timerfd.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>

#include "base/log.h"
#include "sys/process/spawn.h"

namespace panal {

using Kind = Deadlines::Kind;

// How often the users of an expired lease are frozen again. One may have been started or unpaused.
static constexpr Duration kRefreezeInterval = 100ms;
// The descriptor on which the process inherits the locked directory.
static constexpr int kLockFd = 3;

std::optional<BootTime> Watchdog::step(BootTime now) {
  std::optional<BootTime> next;
  const auto wake_at = [&next](BootTime time) { next = std::min(next.value_or(time), time); };
  std::set<std::string> fenced;
  std::set<std::string> paused;
  for (const auto& lease : deadlines_.list(Kind::kLease)) {
    wake_at(lease.deadline > now ? lease.deadline : now + kRefreezeInterval);
    for (const auto& user : lease.users) {
      if (lease.deadline <= now) fenced.insert(user.cgroup);
      if (user.paused) paused.insert(user.cgroup);
    }
  }
  for (const auto& cgroup : fenced)
    if (const Freezer freezer = deadlines_.freezer(cgroup); freezer.is_thawed() && freezer.freeze())
      frozen_.insert(cgroup);
  // The daemon thaws the users when it renews a lease, but that may have come just before the freeze.
  std::erase_if(frozen_, [&](const std::string& cgroup) {
    if (fenced.contains(cgroup)) return false;
    if (!paused.contains(cgroup)) deadlines_.freezer(cgroup).thaw();
    return true;
  });

  for (const auto& pause : deadlines_.list(Kind::kPause)) {
    if (pause.deadline > now) {
      wake_at(pause.deadline);
      continue;
    }
    deadlines_.thaw(pause.users, now);
    deadlines_.erase(Kind::kPause, pause.key);
  }
  return next;
}

Result<> ensure_watchdog(const Deadlines& deadlines) {
  const Fd lock(::open(deadlines.dir().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock) return fail(sys_error(errno, "open", deadlines.dir()));
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0)
    return errno == EWOULDBLOCK ? Result<>{} : fail(sys_error(errno, "lock", deadlines.dir()));
  // This path also works after an upgrade has replaced the program's file.
  TRY(const int pid, spawn({.argv = {"/proc/self/exe", std::string(kWatchdogFlag), deadlines.dir()},
                            .fds = {{lock.get(), kLockFd}}}));
  int status = -1;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  if (status != 0) return fail(Code::kInternal, "the volume watchdog failed to start");
  return {};
}

// Waits until `deadline` or until the directory changes. The timer also counts while the host is asleep.
static void wait_for_change(const Fd& timer, const Fd& changes, BootTime deadline) {
  const itimerspec expiry{.it_value = {.tv_sec = deadline / 1s, .tv_nsec = (deadline % 1s).count()}};
  ::timerfd_settime(timer.get(), TFD_TIMER_ABSTIME, &expiry, nullptr);
  std::array<pollfd, 2> fds{{{timer.get(), POLLIN, 0}, {changes.get(), POLLIN, 0}}};
  ::poll(fds.data(), fds.size(), -1);
  alignas(inotify_event) std::array<char, 4096> events;
  while (::read(changes.get(), events.data(), events.size()) > 0) {
  }
}

int watchdog_main(const std::string& dir) {
  const Fd timer(::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC));
  const Fd changes(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
  if (!timer || !changes || ::inotify_add_watch(changes.get(), dir.c_str(), IN_MOVED_TO | IN_DELETE) < 0)
    return 1;
  // The parent's exit tells the daemon that the watchdog is ready, and leaves the daemon no child to reap.
  if (const pid_t child = ::fork(); child != 0) return child < 0 ? 1 : 0;
  ::setsid();
  ::prctl(PR_SET_NAME, "panal-watchdog");
  // A host that is out of memory is a likely reason for a lost lease. The watchdog also works without these.
  (void)write_file("/proc/self/oom_score_adj", "-1000");
  (void)::mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);

  const Deadlines deadlines(dir);
  Watchdog watchdog(deadlines);
  for (;;) {
    while (const auto next = watchdog.step(boot_time())) wait_for_change(timer, changes, *next);
    // The daemon may have written a deadline and found the lock held since the last step.
    ::flock(kLockFd, LOCK_UN);
    if (deadlines.list(Kind::kLease).empty() && deadlines.list(Kind::kPause).empty()) return 0;
    if (::flock(kLockFd, LOCK_EX | LOCK_NB) != 0) return 0;
  }
}

void ProcessLeaseWatchdog::recover() {
  for (const auto& pause : deadlines_.list(Kind::kPause)) {
    deadlines_.thaw(pause.users, now());
    deadlines_.erase(Kind::kPause, pause.key);
  }
  if (leases().empty()) return;
  if (auto started = start_(deadlines_); !started)
    log::error("failed to start the volume watchdog", {{"error", started.error().message}});
}

Result<> ProcessLeaseWatchdog::arm(const Lease& lease) {
  const auto previous = deadlines_.read(Kind::kLease, lease.key);
  TRYV(deadlines_.write(Kind::kLease, lease));
  TRYV(start_(deadlines_));
  if (previous && previous->deadline <= now()) deadlines_.thaw(lease.users, now());
  return {};
}

void ProcessLeaseWatchdog::disarm(const std::string& key, const std::vector<VolumeUser>& users) {
  const auto previous = deadlines_.read(Kind::kLease, key);
  deadlines_.erase(Kind::kLease, key);
  if (previous && previous->deadline <= now()) deadlines_.thaw(users, now());
}

void ProcessLeaseWatchdog::kill(const std::string& key) {
  const auto lease = deadlines_.read(Kind::kLease, key);
  if (!lease) return;
  for (const auto& user : lease->users) {
    const Freezer freezer = deadlines_.freezer(user.cgroup);
    (void)freezer.freeze();  // This only keeps the processes from forking while they are killed.
    freezer.kill();
  }
  deadlines_.erase(Kind::kLease, key);
  for (const auto& user : lease->users) deadlines_.freezer(user.cgroup).thaw();
}

}  // namespace panal
