// Calls a function once on the next write to a file (io/file_watch.h). All watches share one inotify(7)
// descriptor, because the kernel allows a user only 128 of them.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "io/file_watch.h"
#include "sys/loop/async_fd.h"

namespace panal {

class WriteNotifier {
 public:
  explicit WriteNotifier(AsioLoop& loop);
  // Replaces a pending callback for the same file. If the file cannot be watched, `notify` is called after
  // one second.
  void watch_once(const std::string& path, std::function<void()> notify);

 private:
  Task<void> listen();
  void notify(int watch);
  AsioLoop& loop_;
  AsyncFd events_;
  std::map<int, std::function<void()>> callbacks_;
  bool listening_ = false;
  Scope scope_;
};

NotifyOnWrite make_write_notifier(AsioLoop& loop);

}  // namespace panal
