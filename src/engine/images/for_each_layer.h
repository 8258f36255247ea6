// Processes the layers of one image concurrently. Every layer is unpacked into its own directory, so layers
// do not depend on each other, and decompression, hashing and file creation can use several CPUs.
#pragma once
#include <functional>

#include "base/result.h"
#include "base/task.h"

namespace panal {

// The limit applies to each image, so that a large image does not delay a small one.
inline constexpr size_t kMaxConcurrentLayers = 3;

using LayerWork = std::function<Task<Result<>>(size_t layer_index)>;

// Calls `work` for every layer, lowest first, with at most kMaxConcurrentLayers calls in progress. After a
// failure, it starts no further call and waits for those in progress. It returns the error of the lowest
// layer that failed, so the result does not depend on timing.
Task<Result<>> for_each_layer(size_t layer_count, LayerWork work);

}  // namespace panal
