// Mounts the overlay filesystem of a container. Its directory holds the writable layer `diff`, overlayfs's
// `work` directory and the mount point `merged`. The calls block.
#pragma once
#include <string>

#include "base/result.h"
#include "model/id_map.h"

namespace panal {

struct OverlayMount {
  std::string dir;
  std::string visible_dir;  // `dir` as overlayfs accesses it, which differs with userns-remap.
  std::string lower;        // The lower directories, topmost first, separated by colons.
  bool is_durable = true;   // If false, overlayfs skips all syncs.
  IdMap ids;
};

// Does nothing if the overlay is already mounted.
Result<> mount_overlay(const OverlayMount& mount);
// Unless the mount is volatile, the kernel first syncs the whole filesystem, which can take seconds.
Result<> unmount_overlay(const std::string& dir);

}  // namespace panal
