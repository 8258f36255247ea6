// The machine as the container engine sees it: its I/O interfaces, the daemon's settings, and where the files
// of containers are. It has no state of its own, and all components of the engine share one.
#pragma once
#include "container/oci_spec.h"
#include "engine/containers/settings.h"
#include "io/entropy.h"
#include "io/host_files.h"
#include "io/loop.h"
#include "io/runtime.h"

namespace panal {

class Shares;

// The layout is part of the data root's format.
class ContainerPaths {
 public:
  explicit ContainerPaths(const ContainerSettings& settings)
      : containers_dir_(settings.containers_dir),
        mapped_roots_dir_(settings.mapped_roots_dir),
        execs_dir_(settings.execs_dir) {}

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
  std::string exec_dir(const std::string& exec_id) const { return execs_dir_ + "/" + exec_id.substr(0, 24); }

 private:
  std::string containers_dir_, mapped_roots_dir_, execs_dir_;
};

struct ContainerHost {
  Loop& loop;
  Entropy& entropy;
  Runtime& runtime;
  HostFiles& files;  // only for the daemon's own paths
  Shares& shares;    // for those that users name
  LayerStore& layers;
  ContainerSettings settings;
  ContainerPaths paths{settings};

  // Returns whether the container runs, or would run, in its own user namespace.
  bool uses_user_namespace(const Container& c) const;
  // Returns whether the container's files must be accessed through the ID-mapped mount.
  LayerStore::IdMapping id_mapping(const Container& c) const;
  // Creates the container's directory and its mount-id file, unless they exist.
  Result<> ensure_container_dir(const Container& c) const;
  // Loads the container's AppArmor profile if necessary, and returns its name, which is empty if none
  // applies.
  Task<Result<std::string>> prepare_apparmor_profile(const Container& c) const;
  // Resolves a user in a mounted root file system. Without /etc/passwd or /etc/group, only numeric IDs work.
  Result<ResolvedUser> resolve_user_in_root(const std::string& root, const std::string& user,
                                            const std::vector<std::string>& extra_groups = {}) const;
};

// Returns the cgroup of the latest or the upcoming run. It is outside systemd's slices and scopes, so a start
// needs no call to systemd and works without it.
std::string cgroup_of(const Container& c);

}  // namespace panal
