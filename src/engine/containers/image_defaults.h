// Combines the configuration of a new container with that of its image, by Docker's rules.
#pragma once
#include "base/result.h"
#include "model/image.h"

namespace panal {

// Fills in the command, environment, user and other settings that the request leaves to the image. Fails if
// neither has a command.
Result<> merge_image_config(ContainerConfig& config, const Image& image);

// Docker also merges the image's panal.ingress and panal.api labels, which merge_image_config() leaves out.
void remove_reserved_labels_of(const Image& image, ContainerConfig& config);

}  // namespace panal
