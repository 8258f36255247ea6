// Parses the filters of `buildx du` and `buildx prune`, such as "type==regular,inuse". A record passes if it
// matches all comma-separated conditions of at least one expression.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace panal {

// One record of the build cache, as `buildx du` and GET /system/df list it.
struct CacheUsage {
  std::string id, type, description, parent;  // `type` is BuildKit's record type
  bool in_use = false, shared = false;        // `shared`: other images use all layers of the step
  int64_t size_bytes = 0, usage_count = 1;
  WallTime created;
  std::optional<WallTime> last_used;
  std::map<std::string, std::string> labels;  // of the step's image, for the label filters of a prune
};

using CacheFilter = std::function<bool(const CacheUsage&)>;

// Evaluates "NAME==VALUE" for a value that may contain commas or operators.
bool cache_field_equals(const CacheUsage& usage, const std::string& name, const std::string& value);
// Ignores empty expressions. Returns an empty function if no expression remains.
Result<CacheFilter> parse_cache_filter(const std::vector<std::string>& expressions);

}  // namespace panal
