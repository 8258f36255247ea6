// The mounts that volumes need: the device or share in the local driver's options, and subpaths of volumes.
// The calls block.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

// `options` has the syntax of mount(8). An earlier mount on `target` is replaced.
Result<> mount_volume_device(const std::string& device, const std::string& type, const std::string& options,
                             const std::string& target);
// Creates `target` and bind-mounts `path` there. The path is resolved inside `root`, so it cannot escape.
Result<> mount_subpath(const std::string& root, const std::string& path, const std::string& target);
// Detaches all mounts that are stacked on `target`. It succeeds if there are none.
Result<> unmount_all(const std::string& target);

}  // namespace panal
