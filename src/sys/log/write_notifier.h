// RingOnWrite (ports/file_watch.h) on one inotify(7) descriptor, of which the kernel gives a user only 128.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "io/file_watch.h"
#include "sys/loop/async_fd.h"

namespace panal {

class LogBells {
 public:
  explicit LogBells(AsioLoop& loop);
  void set(const std::string& path, std::function<void()> ring);

 private:
  Task<void> listen();
  void ring(int watch);
  AsioLoop& loop_;
  AsyncFd events_;
  std::map<int, std::function<void()>> bells_;
  bool listening_ = false;
  Scope scope_;
};

RingOnWrite ring_on_write(AsioLoop& loop);

}  // namespace panal
