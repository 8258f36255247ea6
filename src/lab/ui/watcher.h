// Tells when a playground may have changed, whoever changed it: its files, and the ends of its daemons. While
// nothing happens it costs nothing.
#pragma once
#include <string>
#include <vector>

#include "lab/lab.h"
#include "sys/loop/async_fd.h"

namespace panal {

class LabWatcher {
 public:
  explicit LabWatcher(AsioLoop& loop);

  /// Looks from now on at these nodes and this folder, which need not be there yet. What changes later wakes
  /// changed(), so the state is to be read after this.
  void watch(const std::string& dir, const std::vector<LabNode>& nodes);
  /// False once it is closed.
  Task<bool> wait_for_change();
  void close() { epoll_.close(); }

 private:
  Fd inotify_;
  std::vector<Fd> daemons_;
  AsyncFd epoll_;  // an epoll instance: ready when one of the others is
};

}  // namespace panal
