#include "lab/ui/watcher.h"

#include <sys/epoll.h>
#include <sys/inotify.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <filesystem>

#include "lab/process.h"

namespace panal {

static void add_to_epoll(int epoll, const Fd& fd) {
  epoll_event event{.events = EPOLLIN, .data = {}};
  ::epoll_ctl(epoll, EPOLL_CTL_ADD, fd.get(), &event);
}

LabWatcher::LabWatcher(AsioLoop& loop)
    : inotify_(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC)), epoll_(loop, Fd(::epoll_create1(EPOLL_CLOEXEC))) {
  add_to_epoll(epoll_.get(), inotify_);
}

void LabWatcher::watch(const std::string& dir, const std::vector<LabNode>& nodes) {
  const std::string parent = std::filesystem::path(dir).parent_path();
  (void)make_dirs(parent);  // Without this directory no lab can be created, so there is nothing to watch.
  // State files are replaced atomically, never modified in place.
  constexpr uint32_t kEvents = IN_CREATE | IN_DELETE | IN_MOVED_TO | IN_ONLYDIR;
  // The watch on the parent reports when `dir` itself is created or removed.
  ::inotify_add_watch(inotify_.get(), parent.c_str(), kEvents);
  ::inotify_add_watch(inotify_.get(), dir.c_str(), kEvents);
  // Closing a pidfd removes it from the epoll set. A pidfd becomes readable when its process exits.
  daemons_.clear();
  for (const LabNode& node : nodes) {
    if (!is_process_alive(node.daemon_pid, node.daemon_start_time)) continue;
    Fd daemon(static_cast<int>(::syscall(SYS_pidfd_open, node.daemon_pid, 0)));
    if (!daemon) continue;
    add_to_epoll(epoll_.get(), daemon);
    daemons_.push_back(std::move(daemon));
  }
}

Task<bool> LabWatcher::wait_for_change() {
  if (co_await epoll_.readable() != AsyncFd::Ready::kYes) co_return false;
  // The events are discarded, because the caller reads the whole state again.
  std::array<char, 16384> events;
  while (::read(inotify_.get(), events.data(), events.size()) > 0) continue;
  co_return true;
}

}  // namespace panal
