// A VolumeGroup holds the volumes and services that must be on one node, for the duration of a planning pass.
// The steps in this directory change its copies of the volumes, and write_changes() puts them into the draft.
#pragma once
#include "swarm/plan/draft.h"
#include "swarm/volumes/mounts.h"
#include "swarm/volumes/observations.h"

namespace panal {

class VolumeGroup {
 public:
  VolumeGroup(Draft& draft, const VolumeObservations& observations, const SharedVolumes& shared);

  Draft& draft;
  const VolumeObservations& observations;
  std::vector<ClusterVolume> volumes;
  std::vector<const Service*> services;
  std::vector<const Service*> active_services;  // those that want a task now

  void write_changes();
  // Schedules another pass over the group. It does nothing unless `delay` is positive.
  void wake_after(Duration delay) const { draft.wake_at(subject(), draft.now + delay); }
  // Schedules another pass for when a node changes or a task releases resources.
  void wait_for_nodes() const;
  // Returns the ID under which the planner keeps the group's wait conditions.
  const std::string& subject() const { return volumes.front().meta.id; }

  std::string name_of(const std::string& node_id) const { return node_name(draft.base, node_id); }
  // Whether the node is in the state `ready`. This says nothing about its availability or its copies.
  bool is_ready(const std::string& node_id) const;
  // Whether the node has failed or was removed. A node that has yet to connect is neither ready nor lost.
  bool is_lost(const std::string& node_id) const;
  // Whether the node could run the services some day: it is not drained, and meets their placement.
  bool is_eligible(const Node& node) const;
  // Whether the node may keep a replica: it is eligible, or its label accepts the volume.
  bool may_hold_replica(const ClusterVolume& volume, const Node& node) const;
  // Whether the scheduler would place the tasks of all active services on the node now.
  bool can_run_services(const Node& node) const;
  // Whether a task that mounts the volume may be running on its primary.
  bool has_live_task(const ClusterVolume& volume) const;

  // Returns the newest complete snapshot that the node is known to have. It is unset if there is none.
  SnapshotId snapshot_on(const ClusterVolume& volume, const std::string& node_id) const;
  // Returns the primary's progress with the volume's current operation, or null.
  const OperationProgress* progress_of(const ClusterVolume& volume) const;
  // These return whether the node can take snapshots, and whether its disk has room for a copy. Both also
  // return true for a node that has not reported its storage. The node itself refuses a copy that does not
  // fit.
  bool supports_snapshots(const std::string& node_id) const;
  bool has_room(const ClusterVolume& volume, const std::string& node_id) const;

  // Returns the node's recent failure with the volume, or null.
  const VolumeNodeFailure* recent_failure(const ClusterVolume& volume, const std::string& node_id) const;
  // Starts or lengthens the node's backoff for the volume; see is_backing_off().
  void record_failure(ClusterVolume& volume, const std::string& node_id, const std::string& error) const;
  // Whether the node has failed too recently for another attempt. If so, schedules a pass for that attempt.
  bool is_backing_off(const ClusterVolume& volume, const std::string& node_id) const;
};

// Returns the best node for the group's primary, or null if no node can run its services or all are backing
// off. It ranks the nodes by recent failures, snapshot support, the copies that they have, disk space and
// load, in that order.
const Node* choose_primary(const VolumeGroup& group);

// ---- The steps that reconcile a group, in the order in which they run. A step that keeps tasks from
// starting sets the volume's `wait_reason`.

// Places a volume that has no data yet, and follows its creation or adoption.
void reconcile_creation(const VolumeGroup& group, ClusterVolume& volume);
// Completes the group's move if all its data has arrived. This needs nothing more from the old primary.
void complete_move(VolumeGroup& group);
// Promotes replicas if a user has requested it, or if a service needs the volumes and their primary was
// removed or has let its enforced lease expire. Returns the volumes with data that then have a working
// primary.
std::vector<ClusterVolume*> reconcile_failover(VolumeGroup& group);
// Starts, advances or cancels the move of the whole group. Every volume must have a working primary.
void reconcile_move(VolumeGroup& group);
// Adds and retires the replicas of volumes that have a working primary. It skips a volume during an
// operation, and until the primary has reported its copy in the current epoch.
void reconcile_replicas(const VolumeGroup& group, std::vector<ClusterVolume*> volumes);

// The only step for a volume that can be undeleted. It retires its nodes when the delay has passed, or when
// they need the space.
void reconcile_delayed_removal(const VolumeGroup& group, ClusterVolume& volume);

}  // namespace panal
