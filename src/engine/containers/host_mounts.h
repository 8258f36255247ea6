// Checks and prepares the host's side of a container's mounts. These functions may block on a share, so they
// run through io/shares.h.
#pragma once
#include "engine/containers/container_host.h"

namespace panal {

// A directory has this file while it is being restored from a backup.
inline constexpr const char* kUnfinishedMarker = "/.panal-restore";
// Fails if the directory has the files of a restore that was interrupted.
Result<> check_no_unfinished_restore(HostFiles& files, const std::string& dir);

// Recreates a missing source unless --mount requires it to exist, and checks that the host mount which holds
// it passes on the mount events that the requested propagation needs. For a slave mount of a source inside
// `data_root`, it makes that host mount shared if necessary.
Result<> prepare_bind_source(HostFiles& files, const HostConfig& host, const MountPoint& mount,
                             const std::string& data_root);

// Fills in the mount sources and their flags. It also creates the directories that dangling symlinks on the
// way to a mount point lead to, because the runtime does not.
Result<> prepare_mount_points(const ContainerHost& host, const Container& c, OciInputs& inputs);

// In a user namespace, crun 1.8 omits the submounts of a bind mount, so each one must become a mount of its
// own. Returns those that the container's root can reach, except the ones below `excluded_dir`.
std::vector<MountPoint> find_submounts(HostFiles& files, const Container& c, const std::string& excluded_dir);

}  // namespace panal
