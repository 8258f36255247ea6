// Implements systemd's socket activation, notifications and file descriptor store; see sd_listen_fds(3) and
// sd_notify(3). Their variables are read once at startup and removed from the environment, so that children
// do not inherit them.
#pragma once
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"
#include "base/time.h"

namespace panal {

class Systemd {
 public:
  struct Socket {
    Fd fd;
    std::string name;  // FileDescriptorName=, or empty
  };
  static Systemd from_environment();

  // The sockets that systemd passed, in order. The caller may move them out.
  std::vector<Socket>& sockets() { return sockets_; }
  // Returns half of WatchdogSec=, or nullopt if the watchdog is disabled.
  std::optional<Duration> watchdog_interval() const { return watchdog_interval_; }
  // Sends one or more lines such as "READY=1". It does nothing without a service manager.
  void notify(std::string_view state) const { send(state, {}); }

  // Makes systemd keep copies of the descriptors under `key`, and pass them to the daemon that it restarts.
  void store(uint64_t key, std::span<const int> fds) const;
  void remove_stored(uint64_t key) const;
  // Returns the descriptors that the previous daemon has stored, by their keys.
  std::map<uint64_t, std::vector<Fd>> take_stored() { return std::exchange(stored_, {}); }

 private:
  void send(std::string_view state, std::span<const int> fds) const;

  std::map<uint64_t, std::vector<Fd>> stored_;
  std::vector<Socket> sockets_;
  std::string notify_path_;
  std::optional<Duration> watchdog_interval_;
};

}  // namespace panal
