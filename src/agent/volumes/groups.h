// A group is the volumes that containers use together, such as a database's data and its log. Their primary
// snapshots them in one pause, and each version names the snapshots of the others. A replica receives the
// volumes separately, so it keeps a fallback snapshot of each one that gets ahead, and is promoted with their
// newest common instant.
#pragma once
#include "agent/volumes/context.h"

namespace panal {

// A version lists this many other volumes, so that it fits into the label of a transfer.
constexpr size_t kMaxCompanions = 15;

using Group = std::vector<CopyPtr>;  // sorted by ID

// ---- On the primary

// Records which volumes share a container with this one. Two volumes stay together while either is unused,
// because their last writes may be in no snapshot yet.
void update_companions(const VolumeContext& context, VolumeCopy& copy);

enum class Members {
  kProtected,  // Those with replicas or schedules. A large cache must not lengthen the pause.
  kAll,
};
// Returns the copy and the primaries that are connected to it, whether they are ready or not.
Group find_group(const VolumeCopies& copies, const CopyPtr& copy, Members members);
// The same without the other copies that are not ready.
Group find_ready_group(const VolumeCopies& copies, const CopyPtr& copy, Members members);
// Returns the ready group once no member is being prepared, or after a limit. Every snapshot needs this,
// because a replica takes a member that a version does not name for one that has left the group.
Task<Group> wait_for_group(const VolumeContext& context, CopyPtr copy, Members members);
// Returns the time between the group's snapshots: the shortest interval, or more if transfers are slow.
Duration group_interval(const Group& group);

// Locks one mutex of each member, in the order that prevents deadlocks.
using GroupLock = std::vector<AsyncMutex::Guard>;
Task<GroupLock> lock_group(Loop& loop, Group group, AsyncMutex VolumeCopy::* mutex = &VolumeCopy::mutex);

// ---- On a replica

// Returns the copy's version or its fallback, whichever belongs to the newest instant of which this node has
// the whole group. It is not promotable if there is no such instant.
DataVersion common_version(const VolumeCopies& copies, const VolumeCopy& copy);

// Keeps what an offer says about the replicas, for this node's report to the leader. While the copy is ahead
// of its group, it also keeps the earlier entry that records how long the common version was current.
void record_offered_progress(const VolumeCopies& copies, VolumeCopy& copy,
                             const std::vector<ReplicaProgress>& offered);

}  // namespace panal
