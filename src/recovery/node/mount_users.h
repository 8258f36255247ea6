// Relates this node's containers to the items of a backup, and reads their labels.
#pragma once
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"
#include "recovery/node/mount_labels.h"

namespace panal {

// Whether the container is a user's, as opposed to one that Panal runs for itself.
bool is_workload(const Container& container);
// Such a container may have the mounts and the labels of an earlier version of its service.
bool is_ended_task(const Container& container);

// Returns the names of the running containers among these, by the host paths that they can write to. The
// paths have no symbolic links, unless their share does not respond.
Task<std::map<std::string, std::string>> find_host_path_writers(const BackupEngine& engine,
                                                                std::vector<LivePtr> containers);
// Whether the container has a writable mount whose data is at or below one of the host paths. It need not
// run.
Task<bool> writes_below(const BackupEngine& engine, LivePtr live, std::vector<std::string> paths);
// Fails if a running container can write to the data at a host path, through any mount at, above or below it.
// The `kept` paths, which are relative, are no part of that data.
Task<Result<>> check_has_no_writer(const BackupEngine& engine, std::string path,
                                   std::vector<std::string> kept = {});

// The containers of this node at one moment, by the volumes and directories that they mount.
class MountUsers {
 public:
  MountUsers(Containers& containers, ServiceLabels service_labels);

  // These two include the containers that do not run.
  const std::vector<LivePtr>& all() const { return all_; }
  const std::vector<LivePtr>& of(const BackupItem& item) const;
  BackupMode mode_of(const BackupItem& item) const;
  // Whether a container excludes it, all others exclude or skip it, and it has no label of its own.
  bool is_excluded(const BackupItem& item) const;
  // Whether a container that can write to it has marked it as a spool directory, or all have. An anonymous
  // volume at a path such as /tmp needs no label.
  bool is_spool(const BackupItem& item) const;
  // Returns the running containers that can write to the item, also through a path above or below it. With
  // kPause and kStop, it adds those that mount it read-only.
  std::vector<LivePtr> to_suspend(const BackupItem& item, BackupMode mode) const;
  // Returns the shortest time that the containers allow.
  Result<Duration> max_pause_of(const std::vector<LivePtr>& containers) const;
  // Fails if a container mounts the path below a directory that a user may write to, and a symbolic link
  // leads out of that.
  Task<Result<>> check_stays_in_grant(Shares& shares, std::string path) const;
  // Returns a host path without symbolic links. Fails if it must not be read. `remembered` is its real path
  // from when a container last mounted it.
  Task<Result<std::string>> resolve_bind(const BackupEngine& engine, std::string path, std::string remembered,
                                         Duration timeout = kShareTimeout) const;
  // Returns the container's label, or else its service's.
  std::string label_of(const Container& container, const char* key) const;
  NamedMounts mounts_in_label(const Container& container, const char* key) const;
  // Whether it is known that no grant to a user with the role deploy has allowed the read-only mount.
  bool is_admins_mount(const Container& container, const MountPoint& mount) const;

 private:
  std::string service_label_of(const Container& container, const char* key) const;
  // Returns the users whose labels are up to date.
  std::vector<LivePtr> current_users(const BackupItem& item) const;

  Volumes& volumes_;
  const ServiceLabels service_labels_;
  std::vector<LivePtr> all_;
  std::map<std::string, std::vector<LivePtr>> users_;  // by the name of a volume, or by an absolute path
  // The running ones with write access. A volume that binds a directory is listed under that path.
  std::map<std::string, std::vector<LivePtr>> writers_;
  std::set<std::string> host_paths_;
  std::map<std::string, std::string> grants_;  // the granted directory above each confined bind mount
};

}  // namespace panal
