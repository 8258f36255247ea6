// Mounts a container's root file system and the host side of its mounts: bind sources, volumes with their own
// file system, image mounts and subpaths. Every step is idempotent, so tear_down() is safe after a partial
// setup or a crash. A volume stays mounted until its last user is torn down.
//
// A lease keeps the mounts in place while a file operation uses them, whether or not the container runs. It
// does not hold the container's mutex, so a slow client blocks no other command. The last lease of a stopped
// container unmounts it.
#pragma once
#include "engine/containers/container_host.h"
#include "engine/containers/records.h"
#include "engine/volumes/volumes.h"

namespace panal {

class ContainerMounts {
 public:
  struct Deps {
    Events& events;
    const Images& images;
    Volumes& volumes;
    Records& records;
  };
  ContainerMounts(const ContainerHost& host, Deps deps) : host_(host), deps_(deps) {}

  Task<Result<>> mount_rootfs(LivePtr live, LayerStore::Durability durability);
  // Mounts the sources, and fills new volumes from the root file system, which must be mounted.
  Task<Result<>> set_up(LivePtr live);
  // Unmounts everything, and logs the failures. Returns whether the root file system is unmounted.
  Task<bool> tear_down(const Container& c);

  // Returns a lease, and first mounts the root file system and the mount sources of a stopped container.
  // Destroying the lease releases it.
  Task<Result<std::shared_ptr<RootfsLease>>> acquire_lease(LivePtr live);
  // Gives the operations time to finish, and then aborts them. The wait for the aborted operations also has a
  // timeout, so a lease may remain. A removal calls this while it holds the mutex.
  Task<void> revoke_leases(LivePtr live);

  // Counts a container with a recorded run as a user of its volumes. At daemon startup, this must precede the
  // teardown of any container.
  void reserve_volumes(const Container& c);
  // Records that the volumes of a container that was found running are mounted.
  void adopt(const Container& c);

  // Returns the directories of the image's layers, lowest first.
  Result<std::vector<std::string>> image_layer_dirs(const Container& c) const;

  // The next daemon unmounts whatever is released from now on.
  void shutdown() { stopping_ = true; }
  bool is_idle() const { return scope_.size() == 0; }

 private:
  class Lease;

  Task<Result<>> mount_source(const Container& c, const MountPoint& mount);
  Task<Result<>> mount_image(const Container& c, const MountPoint& mount);
  Task<Result<>> mount_volume(const Container& c, const MountPoint& mount);
  Task<void> release_volume(const Container& c, const MountPoint& mount);
  Task<Result<>> populate_volumes(LivePtr live);
  Task<void> unmount_if_unused(LivePtr live);

  const ContainerHost& host_;
  Deps deps_;
  std::map<std::string, std::set<std::string>> volume_users_;  // container IDs by volume
  std::set<std::string> published_mount_events_;  // container ID and destination of each "mount" event
  bool stopping_ = false;
  Scope scope_;
};

}  // namespace panal
