// Parses the filters of `buildx du` and `buildx prune`, such as "type==regular,inuse". A record passes if it
// matches all comma-separated conditions of at least one expression.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "builder/cache/usage.h"

namespace panal {

using CacheFilter = std::function<bool(const CacheUsage&)>;

// Evaluates "NAME==VALUE" for a value that may contain commas or operators.
bool cache_field_equals(const CacheUsage& usage, const std::string& name, const std::string& value);
// Ignores empty expressions. Returns an empty function if no expression remains.
Result<CacheFilter> parse_cache_filter(const std::vector<std::string>& expressions);

}  // namespace panal
