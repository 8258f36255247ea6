// Relates this node's containers to the items of a backup, and reads their labels.
#pragma once
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"

namespace panal {

// The source of a confined bind mount is the granted directory above it.
std::string mounted_path(const MountPoint& mount);
// It is empty for a volume whose data is not in a directory of the user's.
std::string host_path_of(const MountPoint& mount, Volumes& volumes);
std::string label_value(const Labels& labels, const char* key);

// The containers of this node at one moment, by the volumes and directories that they mount.
class MountUsers {
 public:
  MountUsers(Containers& containers, ServiceLabels service_labels);

  // Includes the containers that do not run.
  const std::vector<LivePtr>& of(const BackupItem& item) const;
  BackupMode mode_of(const BackupItem& item) const;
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

 private:
  const ServiceLabels service_labels_;
  std::map<std::string, std::vector<LivePtr>> users_;  // by the name of a volume, or by an absolute path
  // The running ones with write access. A volume that binds a directory is listed under that path.
  std::map<std::string, std::vector<LivePtr>> writers_;
  std::set<std::string> host_paths_;
  std::map<std::string, std::string> grants_;  // the granted directory above each confined bind mount
};

}  // namespace panal
