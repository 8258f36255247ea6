// Collects the paths that a transfer or a backup reports.
#pragma once
#include "base/text.h"
#include "io/volume_streams.h"

namespace panal {

// `path` is relative to the volume.
inline void add_path(PathList& list, const std::string& path) {
  constexpr size_t kMaxReportedPaths = 10;
  if (list.paths.size() < kMaxReportedPaths) list.paths.push_back(to_utf8("/" + path));
  ++list.count;
}

}  // namespace panal
