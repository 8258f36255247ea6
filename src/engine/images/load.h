// Implements `docker load`: adds the images of an archive in Docker's format or of an OCI layout.
#pragma once
#include "engine/images/images.h"

namespace panal {

// Returns the lines that the CLI prints, such as "Loaded image: alpine:latest".
Task<Result<std::vector<std::string>>> load_image_archive(Images& images, LayerStore& layers, Source source,
                                                          std::optional<ImagePlatform> platform);

}  // namespace panal
