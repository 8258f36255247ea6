// Mounts a container's root file system and the host side of its mounts: bind sources, volumes with their own
// file system, image mounts and subpaths. Every step is idempotent, so tear_down() is safe after a partial
// setup or a crash. A volume stays mounted until its last user is torn down.
#pragma once
#include "engine/containers/container_namespaces.h"
#include "engine/volumes/volumes.h"

namespace panal {

class ContainerMounts {
 public:
  struct Deps {
    Loop& loop;
    HostFiles& files;
    LayerStore& layers;
    Events& events;
    const Images& images;
    Volumes& volumes;
    const ContainerSettings& settings;
    const ContainerPaths& paths;
    Records& records;
    ContainerNamespaces& namespaces;
  };
  explicit ContainerMounts(Deps deps) : deps_(deps) {}

  Task<Result<>> mount_rootfs(LivePtr live, LayerStore::Durability durability);
  // Mounts the sources, and fills new volumes from the root file system, which must be mounted.
  Task<Result<>> set_up(LivePtr live);
  // Fills in the mount sources and their flags. It also creates the directories that dangling symlinks on the
  // way to a mount point lead to, because the runtime does not.
  Task<Result<>> prepare_mount_points(const Container& c, OciInputs& inputs);
  // Unmounts everything, and logs the failures. Returns whether the root file system is unmounted.
  Task<bool> tear_down(const Container& c);

  // Counts a container with a recorded run as a user of its volumes. At daemon startup, this must precede the
  // teardown of any container.
  void reserve_volumes(const Container& c);
  // Records that the volumes of a container that was found running are mounted.
  void adopt(const Container& c);

  // Returns the directories of the image's layers, lowest first.
  Result<std::vector<std::string>> image_layer_dirs(const Container& c) const;

 private:
  Result<std::vector<int64_t>> layer_numbers(const std::vector<std::string>& chain_ids) const;
  Task<Result<>> mount_source(const Container& c, const MountPoint& mount);
  Task<Result<>> mount_image(const Container& c, const MountPoint& mount);
  Task<Result<>> mount_volume(const Container& c, const MountPoint& mount);
  Task<void> release_volume(const Container& c, const MountPoint& mount);
  Result<> bind_subpath(const Container& c, const MountPoint& mount);
  Task<Result<>> populate_volumes(LivePtr live);

  Deps deps_;
  std::map<std::string, std::set<std::string>> volume_users_;  // container IDs by volume
  std::set<std::string> published_mount_events_;  // container ID and destination of each "mount" event
};

}  // namespace panal
