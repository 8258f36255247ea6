// The watchdog process, which enforces the deadlines of leases and snapshot pauses without the daemon. There
// is at most one for each exec root, which holds a lock on the directory of the deadlines. It exits when the
// last deadline is gone.
#pragma once
#include <map>

#include "sys/volumes/deadlines.h"

namespace panal {

// The first argument of panald that runs watchdog_main(). The directory is the second.
inline constexpr std::string_view kWatchdogFlag = "--volume-watchdog";

class Watchdog {
 public:
  explicit Watchdog(Deadlines deadlines) : deadlines_(std::move(deadlines)) {}
  // Enforces all deadlines. Returns the time of the next step, or nullopt if there are no deadlines.
  std::optional<BootTime> step(BootTime now);

 private:
  Deadlines deadlines_;
  std::map<std::string, Deadlines::Entry> leases_;  // By key. One that cannot be read keeps its last state.
  std::set<std::string> frozen_;                    // The cgroups that this process has frozen.
};

// Starts the process unless it is running, and waits until it is. Write the deadline first.
Result<> ensure_watchdog(const Deadlines& deadlines);
using StartWatchdog = std::function<Result<>(const Deadlines&)>;
int watchdog_main(const std::string& dir);

// The daemon's side of the leases. If the process cannot be started, arm() fails and freezes the containers,
// because nothing would do so at the deadline.
class ProcessLeaseWatchdog final : public LeaseWatchdog {
 public:
  explicit ProcessLeaseWatchdog(Deadlines deadlines, StartWatchdog start = ensure_watchdog)
      : deadlines_(std::move(deadlines)), start_(std::move(start)) {}
  // Ends the snapshot pauses of an earlier daemon, and restarts the process if it was killed too.
  void recover();

  BootTime now() const override { return boot_time(); }
  Result<> arm(const Lease& lease) override;
  std::vector<Lease> leases() override { return deadlines_.list(Deadlines::Kind::kLease).entries; }
  void disarm(const std::string& key, const std::vector<VolumeUser>& users) override;
  void kill(const std::string& key) override;

 private:
  void note_expiry(const std::string& key);
  void fence(Lease lease);

  Deadlines deadlines_;
  StartWatchdog start_;
  std::set<std::string> expired_;  // The keys of the leases that have expired, until their users are thawed.
};

}  // namespace panal
