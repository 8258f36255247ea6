// An image named by --cache-from, whose steps a build may reuse. Its layers are fetched only when a step
// needs them.
#pragma once
#include "base/result.h"
#include "base/task.h"
#include "model/image.h"

namespace panal {

struct CacheImage {
  Image image;                                   // metadata from the image config
  std::function<Task<Result<>>()> fetch_layers;  // empty if the layers are local
};

}  // namespace panal
