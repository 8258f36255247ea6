// An image whose steps another build may have done already: what --cache-from names. Its layers come only
// when a step of this build needs them.
#pragma once
#include "base/result.h"
#include "base/task.h"
#include "model/image.h"

namespace panal {

struct CacheImage {
  Image image;                                   // as its configuration says
  std::function<Task<Result<>>()> fetch_layers;  // empty: it is here
};

}  // namespace panal
