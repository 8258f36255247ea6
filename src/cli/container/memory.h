// Computes a container's memory usage from a stats response.
#pragma once
#include "base/json.h"

namespace panal::cli {

// Excludes the inactive page cache, which the kernel can reclaim at any time.
double memory_usage_bytes(const Json& stats);

}  // namespace panal::cli
