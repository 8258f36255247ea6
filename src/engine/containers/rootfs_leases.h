// Keeps a container's root file system and mounts in place while file operations use them, whether or not the
// container runs. A lease does not hold the container's mutex, so a slow client blocks no other command. The
// last lease of a stopped container unmounts it.
#pragma once
#include "engine/containers/container_mounts.h"

namespace panal {

class RootfsLeases {
 public:
  RootfsLeases(Loop& loop, ContainerMounts& mounts) : loop_(loop), mounts_(mounts) {}

  // Returns a lease, and first mounts the root file system and the mount sources of a stopped container.
  // Destroying the lease releases it.
  Task<Result<std::shared_ptr<RootfsLease>>> acquire(LivePtr live);
  // Gives the operations time to finish, and then aborts them. The wait for the aborted operations also has a
  // timeout, so a lease may remain. A removal calls this while it holds the mutex.
  Task<void> revoke_all(LivePtr live);

  // The next daemon unmounts whatever is released from now on.
  void shutdown() { stopping_ = true; }
  bool is_idle() const { return scope_.size() == 0; }

 private:
  class Lease;

  void release(const LivePtr& live, RootfsLease* lease);
  Task<void> unmount_if_unused(LivePtr live);
  Task<void> wait_for_release(LivePtr live);

  Loop& loop_;
  ContainerMounts& mounts_;
  bool stopping_ = false;
  Scope scope_;
};

}  // namespace panal
