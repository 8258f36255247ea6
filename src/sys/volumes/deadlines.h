// The files through which the daemon instructs the watchdog process. Each has a deadline and containers: the
// watchdog freezes those of an expired lease, and thaws those of an overdue snapshot pause. A watchdog may be
// of an older release than the daemon, so the names and the JSON keys are frozen. Any thread may use this.
//
// A lease is the time for which the leader lets this node write to a cluster volume. A pause is the short
// freeze of a volume's containers during a snapshot. A cgroup is fenced while an expired lease lists it.
#pragma once
#include <optional>
#include <set>

#include "io/lease_watchdog.h"
#include "sys/volumes/freezer.h"

namespace panal {

BootTime boot_time();

class Deadlines {
 public:
  enum class Kind { kLease, kPause };
  using Entry = LeaseWatchdog::Lease;

  explicit Deadlines(std::string dir, std::string cgroup_root = "/sys/fs/cgroup");
  const std::string& dir() const { return dir_; }
  Freezer freezer(const std::string& cgroup) const { return Freezer(cgroup, cgroup_root_); }

  // Replaces the file atomically.
  Result<> write(Kind kind, const Entry& entry) const;
  void erase(Kind kind, const std::string& key) const;
  // Both ignore files from before a reboot. A file that cannot be read, as on a host that is out of memory
  // or descriptors, is an error and makes the listing incomplete.
  Result<std::optional<Entry>> read(Kind kind, const std::string& key) const;
  struct Listing {
    std::vector<Entry> entries;
    bool is_complete = true;
  };
  Listing list(Kind kind) const;

  // Returns the cgroups of all leases that have expired at `now`. It skips a lease that cannot be read.
  std::set<std::string> fenced_cgroups(BootTime now) const;
  // Thaws the containers that are neither `paused` nor listed in an expired lease. If a lease cannot be read,
  // it thaws none of them and returns false. A failure to thaw a cgroup is only logged.
  [[nodiscard]] bool thaw(const std::vector<VolumeUser>& users, BootTime now) const;

 private:
  std::string path(Kind kind, const std::string& key) const;

  std::string dir_, cgroup_root_, boot_id_;
};

}  // namespace panal
