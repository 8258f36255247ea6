// Decides which host paths the containers of this node want in a backup.
#pragma once
#include "recovery/node/mount_users.h"

namespace panal {

struct BindSelection {
  struct Inclusion {
    bool is_labeled = false, is_writable = false;
  };
  // The keys are host paths, and the names of the volumes whose options bind one.
  std::map<std::string, Inclusion> included;
  std::map<std::string, std::string> left_out;  // each with a line for the user
  std::set<std::string> uncovered;              // lines about mounts that no setting can include
};

BindSelection select_binds(const BackupEngine& engine, const MountUsers& users, const NodeRequest& request);
// Whether the path is in a directory that `panal deploy` has created for a project. Those have users' files.
bool is_in_project_directory(const BackupEngine& engine, const std::string& path);
// Whether the container is a user's, as opposed to one that Panal runs for itself.
bool is_workload(const Container& container);

}  // namespace panal
