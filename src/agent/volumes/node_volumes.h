// This node's side of the `panal` volume driver. It owns the components of this directory, gives each copy a
// coroutine that follows its role, and reports to the leader. It lives as long as the daemon, across any
// number of swarm memberships, and does nothing while the node has no copy.
//
// The constructor reads the records. A swarm member then calls enter_swarm(), which calls start(). Only a
// node outside a swarm calls start() directly.
#pragma once
#include "agent/volumes/command_router.h"
#include "agent/volumes/mover.h"
#include "agent/volumes/receiver.h"
#include "agent/volumes/reconciler.h"
#include "agent/volumes/trees.h"
#include "swarm/assignments.h"

namespace panal {

class NodeVolumes {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    Transport& transport;
    VolumePool& pool;
    VolumeStreams& streams;
    LeaseWatchdog& watchdog;
    VolumeHost& host;
    std::shared_ptr<DurableFiles> files;
    std::string dir;  // For the records. It must survive when the node leaves its swarm.
  };
  explicit NodeVolumes(Deps deps);

  // Starts the coroutines of the saved copies, and opens the volumes to requests. The engine must have
  // adopted its containers.
  void start();
  // Stops all work. The containers keep running, under the leases that they have.
  void shutdown();
  Task<void> join();
  // Asks the leader for leases that outlast a restart of the daemon.
  Task<void> extend_leases_for_restart() { return leases_.extend_for_restart(); }
  // In bytes per second for each direction. 0 means no limit.
  void set_rate(int64_t rate);

  // Call enter_swarm() before an agent starts, and disconnect(), which ends the lease renewals, after it has
  // stopped. `saved` has the addresses of the other nodes until a manager responds.
  void enter_swarm(VolumeSwarm swarm, const std::optional<Assignments>& saved);
  Task<void> disconnect();
  // Keeps all data, as orphaned copies.
  void leave_swarm();
  // Gives each copy its assignment, creates the new copies, and orphans those that are no longer listed. Call
  // it before the worker sees the tasks of the same assignments.
  void assign(const Assignments& assignments);
  // Returns nullopt until the node knows the state of all its copies.
  std::optional<NodeVolumeReport> report();
  // Emitted when the report or the wait reason of a task may have changed.
  Signal<>& changed() { return copies_.status_changed; }

  VolumeAccess& access() { return access_; }
  VolumeOperations& operations() { return router_; }
  VolumeTrees& trees() { return trees_; }

 private:
  void update_peers_and_volume_names(const Assignments& assignments);
  void assign_volume(const ClusterVolume& volume);
  void orphan_copies(const std::function<bool(const VolumeCopy&)>& is_still_assigned);
  Task<void> save_assignment(CopyPtr copy);
  void run_copy(CopyPtr copy);
  Task<void> follow_roles(CopyPtr copy);
  Task<void> act_as_primary(CopyPtr copy, Term term);

  const Deps deps_;
  VolumeSwarm swarm_;
  VolumeCopies copies_;
  TransferLimits sends_, receives_;
  const VolumeContext context_;

  // Each component refers only to those above it.
  VolumeSnapshots snapshots_;
  VolumeDivergence divergence_;
  LineageCheck lineage_;
  VolumeSender sender_;
  VolumeReceiver receiver_;
  VolumeMover mover_;
  VolumeBackups backups_;
  VolumeSchedules schedules_;
  CopyReconciler reconciler_;
  LeaseGuard leases_;
  VolumeAccess access_;
  VolumeRestores restores_;
  VolumeCommands commands_;
  CommandRouter router_;
  VolumeTrees trees_;

  // The pool's space as last reported. It ignores small changes, so that they cause no new report.
  std::optional<PoolStatus> reported_space_;
  bool is_started_ = false, is_stopping_ = false;
  Scope scope_;
};

}  // namespace panal
