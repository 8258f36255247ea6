// Implements `docker build --squash`. It creates an image in which all layers above the base image are merged
// into one, and leaves the original image unchanged.
#pragma once
#include "builder/deps.h"

namespace panal {

struct SquashJob {
  std::string image_id, base_id;  // base_id is empty for scratch
  std::string base_root;          // where the base is mounted
  std::string directory;          // for the merged layer; the caller removes it
  WallTime created;
};

// Returns the ID of the new image. Its history keeps every step.
Task<Result<std::string>> squash_image(BuildDeps& deps, SquashJob job);

}  // namespace panal
