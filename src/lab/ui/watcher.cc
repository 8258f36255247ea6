#include "lab/ui/watcher.h"

#include <sys/epoll.h>
#include <sys/inotify.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <filesystem>

#include "lab/process.h"

namespace panal {

static void include(int all, const Fd& one) {
  epoll_event event{.events = EPOLLIN, .data = {}};
  ::epoll_ctl(all, EPOLL_CTL_ADD, one.get(), &event);
}

LabWatch::LabWatch(AsioLoop& loop)
    : files_(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC)), all_(loop, Fd(::epoll_create1(EPOLL_CLOEXEC))) {
  include(all_.get(), files_);
}

void LabWatch::aim(const std::string& folder, const std::vector<LabNode>& nodes) {
  const std::string above = std::filesystem::path(folder).parent_path();
  (void)make_dirs(above);
  // Files are replaced, never written in place.
  constexpr uint32_t kEvents = IN_CREATE | IN_DELETE | IN_MOVED_TO | IN_ONLYDIR;
  ::inotify_add_watch(files_.get(), above.c_str(), kEvents);
  ::inotify_add_watch(files_.get(), folder.c_str(), kEvents);
  daemons_.clear();
  for (const LabNode& node : nodes) {
    if (!is_alive(node.daemon, node.daemon_start)) continue;
    Fd daemon(static_cast<int>(::syscall(SYS_pidfd_open, node.daemon, 0)));
    if (!daemon) continue;
    include(all_.get(), daemon);
    daemons_.push_back(std::move(daemon));
  }
}

Task<bool> LabWatch::changed() {
  if (co_await all_.readable() != AsyncFd::Ready::kYes) co_return false;
  std::array<char, 16384> events;
  while (::read(files_.get(), events.data(), events.size()) > 0) continue;
  co_return true;
}

}  // namespace panal
