// Keeps the watchdog in step with the leases of the volumes that have automatic failover. Every container of
// such a volume is under the watchdog before it starts. When the node is no longer the primary, the
// containers are killed without running again.
#pragma once
#include "agent/volumes/context.h"
#include "io/lease_watchdog.h"
#include "manager/volume_lease_client.h"

namespace panal {

class LeaseGuard {
 public:
  LeaseGuard(const VolumeContext& context, LeaseWatchdog& watchdog)
      : context_(context), watchdog_(watchdog) {}

  // Takes over the leases of the previous daemon process.
  void load();
  // The renewals run while the node has an agent.
  void start_renewing();
  void stop_renewing();
  Task<void> join();
  // Asks the leader for leases that outlast a restart of the daemon, if a container uses a leased volume.
  Task<void> extend_for_restart();

  // Call it after any copy's assignment has changed.
  void reconcile();
  // Gives the watchdog the current containers of the volume `id`, if it has a lease.
  void on_users_changed(const std::string& id);
  // Returns true if the volume needs no lease, or has one that has not expired.
  bool permits_writes(const VolumeCopy& copy) const;
  // Puts a container that is about to start under the watchdog.
  Result<> guard(const VolumeCopy& copy, const VolumeUser& user);

 private:
  struct Lease {
    uint64_t epoch = 0;
    BootTime deadline{};
    std::vector<VolumeUser> users;
  };

  Result<> arm(const std::string& id, Lease lease);
  Result<> on_granted(const std::string& id, uint64_t epoch, BootTime deadline);

  const VolumeContext& context_;
  LeaseWatchdog& watchdog_;
  std::map<std::string, Lease> leases_;  // by volume ID
  std::unique_ptr<VolumeLeaseClient> client_;
};

}  // namespace panal
