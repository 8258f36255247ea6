// Measures mounts within a time limit, away from the event loop. A share that does not respond delays no
// other mount's measurement.
#pragma once
#include <functional>

#include "io/shares.h"

namespace panal {

struct MountSize {
  std::string real_path;   // empty if the path could not be read
  bool is_absent = false;  // There is neither a directory nor a regular file.
  bool is_empty = false;   // The directory has no entry.
  bool is_on_share = false, contains_share = false;
  int64_t size_bytes = 0;  // of the regular files
  bool is_exact = false;   // Otherwise, the size is a lower bound.
};

// Adds up the files until they exceed `limit_bytes`, or until `is_late`. It always reads a small tree to its
// end. It follows no link below `size.real_path`, and enters no share there. It blocks.
MountSize count_tree(HostFiles& files, MountSize size, int64_t limit_bytes,
                     const std::function<bool()>& is_late);

enum class MeasureDepth {
  kType,       // Counts no files.
  kThreshold,  // Finds out whether a local mount is large.
  kTotal
};

struct MeasureJob {
  std::string path;
  MeasureDepth depth = MeasureDepth::kType;
  MountSize size;
};

// Fills in the sizes. Earlier jobs get more of the time.
Task<void> measure_mounts(Loop& loop, Shares& shares, std::vector<MeasureJob*> jobs);

}  // namespace panal
