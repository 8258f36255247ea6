// Implements `docker load`: adds the images of an archive in Docker's format or of an OCI layout.
#pragma once
#include "engine/images/images.h"

namespace panal {

using CheckImageName = std::function<Result<>(const std::string&)>;

// Returns the lines that the CLI prints, such as "Loaded image: alpine:latest". If `platforms` is not empty,
// only those variants are loaded, and each image must have one of them. Each platform must be in some image.
// Nothing is loaded if `check_name` rejects one of the tags.
Task<Result<std::vector<std::string>>> load_image_archive(Images& images, LayerStore& layers, Source source,
                                                          std::vector<ImagePlatform> platforms,
                                                          CheckImageName check_name = nullptr);

}  // namespace panal
