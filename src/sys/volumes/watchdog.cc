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

// How often the containers of an expired lease are frozen again, since one may have started. A file that
// could not be read is retried equally often.
static constexpr Duration kRefreezeInterval = 100ms;
// The descriptor on which the process inherits the locked directory.
static constexpr int kLockFd = 3;

std::optional<BootTime> Watchdog::step(BootTime now) {
  std::optional<BootTime> next;
  const auto wake_at = [&next](BootTime time) { next = std::min(next.value_or(time), time); };
  Deadlines::Listing leases = deadlines_.list(Deadlines::Kind::kLease);
  const Deadlines::Listing pauses = deadlines_.list(Deadlines::Kind::kPause);
  if (!leases.is_complete || !pauses.is_complete) wake_at(now + kRefreezeInterval);
  // After an incomplete listing, the leases that could not be read keep their last state.
  if (leases.is_complete) leases_.clear();
  for (auto& lease : leases.entries) std::swap(leases_[lease.key], lease);

  std::set<std::string> fenced;
  std::set<std::string> paused;
  for (const auto& [key, lease] : leases_) {
    wake_at(lease.deadline > now ? lease.deadline : now + kRefreezeInterval);
    for (const auto& user : lease.users) {
      if (lease.deadline <= now) fenced.insert(user.cgroup);
      if (user.paused) paused.insert(user.cgroup);
    }
  }
  for (const auto& cgroup : fenced)
    if (const Freezer freezer = deadlines_.freezer(cgroup); freezer.is_thawed() && freezer.freeze())
      frozen_.insert(cgroup);
  // Thaw the containers that no expired lease lists any more. The daemon also thaws them when it renews a
  // lease, but it may have done so just before this process froze them.
  std::erase_if(frozen_, [&](const std::string& cgroup) {
    if (fenced.contains(cgroup)) return false;
    if (!paused.contains(cgroup)) deadlines_.freezer(cgroup).thaw();
    return true;
  });

  // An overdue snapshot pause is ended. If its containers cannot be thawed yet, a later step tries again.
  for (const auto& pause : pauses.entries) {
    if (pause.deadline <= now && deadlines_.thaw(pause.users, now))
      deadlines_.erase(Deadlines::Kind::kPause, pause.key);
    else
      wake_at(pause.deadline > now ? pause.deadline : now + kRefreezeInterval);
  }
  return next;
}

// Also returns true if a listing is incomplete, because an unreadable file may hold a deadline.
static bool has_deadlines(const Deadlines& deadlines) {
  return std::ranges::any_of(std::array{Deadlines::Kind::kLease, Deadlines::Kind::kPause},
                             [&deadlines](Deadlines::Kind kind) {
                               const Deadlines::Listing listing = deadlines.list(kind);
                               return !listing.is_complete || !listing.entries.empty();
                             });
}

Result<> ensure_watchdog(const Deadlines& deadlines) {
  const Fd lock(::open(deadlines.dir().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock) return fail(sys_error(errno, "open", deadlines.dir()));
  // A running watchdog holds the lock. A new one inherits it from this descriptor.
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0)
    return errno == EWOULDBLOCK ? Result<>{} : fail(sys_error(errno, "lock", deadlines.dir()));
  // This path also works after an upgrade has replaced the program's file.
  TRY(const int pid, spawn({.argv = {"/proc/self/exe", std::string(kWatchdogFlag), deadlines.dir()},
                            .fds = {{lock.get(), kLockFd}}}));
  // The spawned process forks the actual watchdog and then exits, so this wait is short.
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
    // Since the last step, the daemon may have written a deadline and found the lock held, so the deadlines
    // are checked again after the unlock. If the lock is then taken, a new watchdog has taken over.
    ::flock(kLockFd, LOCK_UN);
    if (!has_deadlines(deadlines)) return 0;
    if (::flock(kLockFd, LOCK_EX | LOCK_NB) != 0) return 0;
  }
}

void ProcessLeaseWatchdog::recover() {
  for (const auto& pause : deadlines_.list(Deadlines::Kind::kPause).entries)
    if (deadlines_.thaw(pause.users, now())) deadlines_.erase(Deadlines::Kind::kPause, pause.key);
  if (!has_deadlines(deadlines_)) return;
  if (auto started = start_(deadlines_); !started)
    log::error("failed to start the volume watchdog", {{"error", started.error().message}});
}

// Adds the key to expired_ if the stored lease has expired or cannot be read, so that its containers are
// thawed later. Call it before the lease's file is replaced or erased.
void ProcessLeaseWatchdog::note_expiry(const std::string& key) {
  const auto stored = deadlines_.read(Deadlines::Kind::kLease, key);
  const std::optional<Lease> lease = stored.value_or(std::nullopt);
  if (!stored || (lease && lease->deadline <= now())) expired_.insert(key);
}

// Expires the lease now and freezes its containers. The lease file lets the next daemon and the next watchdog
// keep them frozen.
void ProcessLeaseWatchdog::fence(Lease lease) {
  lease.deadline = now();
  expired_.insert(lease.key);
  (void)deadlines_.write(Deadlines::Kind::kLease, lease);  // The caller already reports an error.
  for (const auto& user : lease.users) (void)deadlines_.freezer(user.cgroup).freeze();
}

Result<> ProcessLeaseWatchdog::arm(const Lease& lease) {
  note_expiry(lease.key);
  TRYV(deadlines_.write(Deadlines::Kind::kLease, lease));
  if (auto started = start_(deadlines_); !started) {
    fence(lease);
    return started;
  }
  // The renewal of an expired lease thaws its containers. If that fails, the next renewal tries again.
  if (expired_.contains(lease.key) && deadlines_.thaw(lease.users, now())) expired_.erase(lease.key);
  return {};
}

void ProcessLeaseWatchdog::disarm(const std::string& key, const std::vector<VolumeUser>& users) {
  note_expiry(key);
  deadlines_.erase(Deadlines::Kind::kLease, key);
  // After a failure, the watchdog still thaws the containers that it has frozen.
  if (expired_.erase(key) > 0) (void)deadlines_.thaw(users, now());
}

void ProcessLeaseWatchdog::kill(const std::string& key) {
  // If the lease cannot be read, its containers are unknown, so it remains for the watchdog to enforce.
  const auto lease = deadlines_.read(Deadlines::Kind::kLease, key).value_or(std::nullopt);
  if (!lease) return;
  expired_.erase(key);
  for (const auto& user : lease->users) {
    const Freezer freezer = deadlines_.freezer(user.cgroup);
    (void)freezer.freeze();  // This only keeps the processes from forking while they are killed.
    freezer.kill();
  }
  // With cgroup v1, killed processes exit only when they are thawed. The lease is erased first, so that the
  // watchdog does not freeze them again.
  deadlines_.erase(Deadlines::Kind::kLease, key);
  for (const auto& user : lease->users) deadlines_.freezer(user.cgroup).thaw();
}

}  // namespace panal
