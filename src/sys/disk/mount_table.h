// Reads the daemon's mounts, and probes them, without ever waiting for a share inside the daemon's process.
#pragma once
#include <mutex>

#include "base/fd.h"
#include "io/host_files.h"

namespace panal {

// Takes the text of /proc/self/mountinfo.
MountedFileSystems parse_mount_info(std::string_view text);

// Reads the kernel's table again only after it has changed. Any thread may use it.
class MountTableCache {
 public:
  std::shared_ptr<const MountedFileSystems> read();

 private:
  std::mutex mutex_;
  Fd changes_;
  std::shared_ptr<const MountedFileSystems> mounts_;
};

// See HostFiles::probe().
void probe_file_system(const std::string& path);

}  // namespace panal
