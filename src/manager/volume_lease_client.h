// Renews the leases of the volumes with automatic failover whose primary is this node. It finds the leader by
// itself, so neither a broken session nor the long heartbeat interval of a large swarm delays a renewal. It
// sends nothing while the node has no such volume.
//
// It runs in the agent of any node, and VolumeLeaseServer is its counterpart on the leader. Call start()
// once, then stop() and join().
#pragma once
#include <functional>

#include "io/event.h"
#include "io/rpc/transport.h"
#include "manager/volume_messages.h"

namespace panal {

class VolumeLeaseClient {
 public:
  struct Deps {
    Loop& loop;
    Transport& transport;
    std::string node_id;
    std::function<std::vector<std::string>()> managers;  // their addresses
    std::function<Duration()> boot_time;                 // CLOCK_BOOTTIME, which counts during a suspend
    // The volume's tasks may run until `deadline` on that clock. The deadline replaces the previous one even
    // if it is earlier. Success means that the watchdog enforces it from now on.
    std::function<Result<>(const std::string& volume_id, uint64_t epoch, Duration deadline)> on_granted;
  };
  explicit VolumeLeaseClient(Deps deps) : deps_(std::move(deps)) {}

  void start();
  void stop();
  Task<void> join();

  // Call this with the volumes of each assignment, including saved ones. Asking for a lease promises the
  // leader that the volume's tasks stop without one, so the watchdog must already guard those that are
  // running.
  void assign(const std::vector<ClusterVolume>& volumes);
  // Asks for leases that outlast a restart of this daemon, and ends the renewals. It returns within a few
  // seconds. If it fails, the ordinary leases remain.
  Task<void> extend_for_restart();

 private:
  struct Lease {
    LeaseClaim claim;
    uint64_t extension = 0;  // as last assigned
  };

  Task<void> run();
  Task<bool> renew();
  Task<Result<LeaseResponse>> call(std::string address, LeaseRequest request);

  Deps deps_;
  std::map<std::string, Lease> leases_;  // by volume ID
  std::string leader_;                   // the last address that responded or that a redirect named
  size_t next_manager_ = 0;
  bool is_started_ = false, is_running_ = false, is_stopping_ = false, is_restarting_ = false;
  bool is_due_ = false;  // an assignment has changed, so the next renewal must not wait
  Event wake_;
  Scope scope_;
};

}  // namespace panal
