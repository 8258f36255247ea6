// One record of the build cache, as `buildx du` and GET /system/df list it.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/time.h"

namespace panal {

struct CacheUsage {
  std::string id, type, description, parent;  // `type` is BuildKit's record type
  bool in_use = false, shared = false;        // `shared`: other images use all layers of the step
  int64_t size_bytes = 0, usage_count = 1;
  WallTime created;
  std::optional<WallTime> last_used;
  std::map<std::string, std::string> labels;  // of the step's image, for the label filters of a prune
};

}  // namespace panal
