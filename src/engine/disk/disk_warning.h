// Decides whether a disk is almost full, and formats the warning that names what fills it.
#pragma once
#include <string>
#include <vector>

#include "engine/disk/disk_space.h"

namespace panal {

// A container or a volume.
struct DiskObject {
  std::string name;
  int64_t size_bytes = 0;
};

// One kind of data below the data root.
struct DiskConsumer {
  static constexpr size_t kMaxLargest = 10;

  std::string name;    // "container logs"
  std::string remedy;  // how a user frees the space
  int64_t size_bytes = 0;
  std::string key = {};                  // "logs"; it identifies the kind in the API
  std::vector<DiskObject> largest = {};  // the largest first, and none that is empty
  std::string command = {};              // It shows what is large, or asks before it deletes anything.

  void add(const std::string& object, int64_t bytes);
};

// True from 85% of the bytes or inodes, unless the disk is so large that plenty of bytes are left.
bool is_almost_full(const DiskSpace& space);

// Adds the files that are not below the data root, and puts the largest consumer first.
std::vector<DiskConsumer> rank_disk_consumers(const DiskSpace& space, std::vector<DiskConsumer> consumers);
// Returns a sentence that names the first few of the ranked consumers.
std::string describe_disk_consumers(const std::vector<DiskConsumer>& ranked);

// Names the largest consumers. `consumers` is empty while they are still being measured.
std::string disk_warning(const std::string& data_root, const DiskSpace& space,
                         std::vector<DiskConsumer> consumers);

}  // namespace panal
