// Relates this node's containers to the items of a backup, and reads their labels.
#pragma once
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"

namespace panal {

// The source of a confined bind mount is the granted directory above it.
std::string mounted_path(const MountPoint& mount);
std::string label_value(const Labels& labels, const char* key);

// The containers of this node at one moment, by the volumes and directories that they mount.
class MountUsers {
 public:
  MountUsers(const Containers& containers, ServiceLabels service_labels);

  // Includes the containers that do not run.
  const std::vector<LivePtr>& of(const BackupItem& item) const;
  BackupMode mode_of(const BackupItem& item) const;
  // Returns the shortest time that the item's running containers allow.
  Result<Duration> max_pause_of(const BackupItem& item) const;
  // Fails if a container mounts the path below a directory that a user may write to, and a symbolic link
  // leads out of that.
  Result<> check_stays_in_grant(HostFiles& files, const std::string& path) const;
  // Returns the directory of a bind mount without symbolic links. Fails if it must not be read.
  Result<std::string> resolve_bind(const BackupEngine& engine, const std::string& path) const;
  // Returns the container's label, or else its service's.
  std::string label_of(const Container& container, const char* key) const;

 private:
  const ServiceLabels service_labels_;
  std::map<std::string, std::vector<LivePtr>> users_;  // by the name of a volume, or by an absolute path
  std::map<std::string, std::string> grants_;          // the granted directory above each confined bind mount
};

}  // namespace panal
