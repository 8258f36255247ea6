// Attaches a file to a loop device that releases itself when its last user is gone. A file is never attached
// twice, because two mounts of it would corrupt each other. All calls block.
#pragma once
#include <string>

#include "base/fd.h"

namespace panal {

struct LoopDevice {
  std::string path;  // Such as "/dev/loop0".
  Fd fd;             // Keeps the device attached.
};

// Returns the device to which the file is attached, even by another mount namespace, or attaches a free one.
Result<LoopDevice> attach_loop_device(const std::string& file_path);
// Makes the device adopt the current size of its file.
Result<> update_loop_capacity(const LoopDevice& device);

}  // namespace panal
