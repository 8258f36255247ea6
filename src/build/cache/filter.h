// Filters of `buildx du` and `prune`, as BuildKit's clients send them: "type==regular,inuse". All parts of a
// text must hold, and one of several texts.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "build/cache/build_cache.h"

namespace panal {

using CacheFilter = std::function<bool(const CacheUsage&)>;

/// As the filter "NAME==VALUE", whatever signs the value has.
bool cache_field_equals(const CacheUsage& usage, const std::string& name, const std::string& value);
/// Empty texts let everything through; the result is empty when nothing is asked for.
Result<CacheFilter> parse_cache_filter(const std::vector<std::string>& expressions);

}  // namespace panal
