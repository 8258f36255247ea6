// What a container uses, of an answer of the engine's statistics.
#pragma once
#include "base/json.h"

namespace panal::cli {

/// Bytes, without what the kernel would drop from its cache of files at once.
double memory_usage_bytes(const Json& stats);

}  // namespace panal::cli
