// Parses and validates the mounts that a container requests with -v, --mount, --tmpfs and the image's VOLUME
// entries. The rules and error messages are Docker's. These functions do no I/O.
#pragma once
#include <string>
#include <vector>

#include "base/path.h"
#include "base/result.h"
#include "model/container.h"

namespace panal {

struct MountRequest {
  Mount mount;
  bool from_mount_api = false;  // from --mount, which is stricter than -v
  std::string mode;             // the modes of -v, such as "ro,z", or the options of --tmpfs
  bool is_imported = false;     // Docker has accepted it, so a missing source fails only the start.

  // An anonymous volume from -v or the image yields to a mount of --volumes-from at the same target.
  bool is_implicit_volume() const {
    return mount.type == "volume" && mount.source.empty() && !from_mount_api;
  }
};

// Returns the requests of -v, --mount and --tmpfs, followed by an anonymous volume for each path in
// Config.Volumes that none of them covers.
Result<std::vector<MountRequest>> mount_requests(const Container& c);
// Like mount_requests(), for a container from Docker, whose `mounts` name its anonymous volumes and those
// that it has inherited.
Result<std::vector<MountRequest>> imported_mount_requests(const Container& c);
// Validates a mount without looking at the host.
Result<> check_mount(const Mount& mount);
Error invalid_mount_error(const Mount& mount, const std::string& reason);
// Returns the propagation of a bind mount. One that overlaps the data root must receive unmount events, or it
// would keep the mounts of removed containers busy.
Result<std::string> bind_propagation(const Mount& mount, const std::string& data_root);

struct VolumesFrom {
  std::string container;
  bool read_only = false;
};
// Parses "NAME", "NAME:ro" or "NAME:rw".
Result<VolumesFrom> parse_volumes_from(const std::string& spec);

}  // namespace panal
