// Lists and reads the files of a volume. Containers may change them at any time, so the kernel resolves each
// path: it follows no symlink and crosses no mount point. The data may be on a share, so all system calls go
// through Shares, and no descriptor stays open between two of them.
#pragma once
#include <string>
#include <vector>

#include "base/time.h"
#include "io/shares.h"
#include "io/stream.h"

namespace panal {

struct VolumeEntry {
  std::string name;
  FileInfo info = {};  // empty for a mount point
  WallTime modified = {};
  std::string link_target = {};
};

struct VolumeListing {
  std::vector<VolumeEntry> entries;  // directories first, then by name
  bool is_truncated = false;
};

// `root` is the directory with the volume's data, and `path` is below it.
Task<Result<VolumeListing>> list_volume_directory(Shares& shares, std::string root, std::string path,
                                                  size_t limit);
// Passes a regular file to `sink`, up to the size that it had at first. An empty file is one empty chunk.
// Fails if the file is replaced or shrinks meanwhile.
Task<Result<>> read_volume_file(Shares& shares, std::string root, std::string path, Sink sink);

}  // namespace panal
