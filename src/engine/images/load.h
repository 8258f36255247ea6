// Implements `docker load`: adds the images of an archive in Docker's format or of an OCI layout.
#pragma once
#include "engine/images/images.h"

namespace panal {

// Returns the lines that the CLI prints, such as "Loaded image: alpine:latest". If `platforms` is not empty,
// only those variants are loaded, and each image must have one of them. Each platform must be in some image.
Task<Result<std::vector<std::string>>> load_image_archive(Images& images, LayerStore& layers, Source source,
                                                          std::vector<ImagePlatform> platforms);

}  // namespace panal
