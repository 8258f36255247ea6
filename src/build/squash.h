// docker build --squash: an image whose layers above the base are merged into one.
#pragma once
#include "build/builder.h"

namespace panal {

struct SquashJob {
  std::string image_id, base_id;  // base_id is empty for scratch
  std::string base_root;          // where the base is mounted
  std::string directory;          // for the merged layer; the caller removes it
  WallTime created;
};

/// Returns the ID of the new image. Its history keeps every step.
Task<Result<std::string>> squash_image(BuildDeps& deps, SquashJob job);

}  // namespace panal
