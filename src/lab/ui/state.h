// Watches the state of a lab, and serializes it for the web UI.
#pragma once
#include <string>
#include <vector>

#include "lab/lab_state.h"
#include "sys/loop/async_fd.h"

namespace panal {

// The operations that the web UI has started, and their outcome.
struct LabActivity {
  bool is_starting = false, is_stopping = false;
  std::string image;  // the most recently requested image
  bool is_image_loaded = false;
  std::string error;  // of the last failed operation
};

// Returns one line of JSON.
std::string lab_state_line(const LabState& lab, const LabActivity& activity);

// Detects possible changes to a lab, whichever process makes them. It watches the state files with inotify
// and the daemons with pidfds, so it does not poll.
class LabWatcher {
 public:
  explicit LabWatcher(AsioLoop& loop);

  // Starts watching these nodes and this directory, which need not exist yet. Read the state after this call,
  // so that no change is missed.
  void watch(const std::string& dir, const std::vector<LabNode>& nodes);
  // Returns false after close().
  Task<bool> wait_for_change();
  void close() { epoll_.close(); }

 private:
  Fd inotify_;
  std::vector<Fd> daemons_;
  AsyncFd epoll_;  // ready when any of the other descriptors is
};

}  // namespace panal
