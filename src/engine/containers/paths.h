// Where the files and the cgroup of a container are. The layout is part of the data root's format.
#pragma once
#include <string>

#include "io/host_files.h"
#include "model/container.h"

namespace panal {

class ContainerPaths {
 public:
  ContainerPaths(std::string containers_dir, std::string mapped_roots_dir)
      : containers_dir_(std::move(containers_dir)), mapped_roots_dir_(std::move(mapped_roots_dir)) {}

  std::string data_root() const { return containers_dir_.substr(0, containers_dir_.rfind('/')); }
  // The OCI bundle, which also holds the log and the generated files of /etc.
  std::string dir(const std::string& id) const { return containers_dir_ + "/" + id; }
  std::string dir(const Container& c) const { return dir(c.id); }
  // The overlay directory, with the writable layer and the mounted root file system below it.
  std::string rootfs(const Container& c) const { return dir(c) + "/rootfs"; }
  std::string writable_layer(const Container& c) const { return rootfs(c) + "/diff"; }
  std::string merged(const Container& c) const { return rootfs(c) + "/merged"; }
  std::string shm(const Container& c) const { return dir(c) + "/shm"; }
  // A second mount of the root file system, which the users of a user namespace can reach.
  std::string mapped_root(const std::string& id) const { return mapped_roots_dir_ + "/" + id; }
  // What is bound into the container for `mount`: its source, or the host mount of its subpath. That mount is
  // named after the position of `mount` in `c.mounts`, so their order must not change.
  std::string mount_source(const Container& c, const MountPoint& mount) const;

 private:
  std::string containers_dir_, mapped_roots_dir_;
};

// Returns the cgroup of the latest or the upcoming run. It is outside systemd's slices and scopes, so a start
// needs no call to systemd and works without it.
std::string cgroup_of(const Container& c);

// Creates the container's directory and its mount-id file, unless they exist.
//
// cAdvisor skips a container unless DATA_ROOT/image/overlay2/layerdb/mounts/ID/mount-id exists, and measures
// DATA_ROOT/overlay2/<the file's content>/diff. The daemon links that mounts directory to the containers'.
Result<> ensure_container_dir(HostFiles& files, const ContainerPaths& paths, const Container& c);

}  // namespace panal
