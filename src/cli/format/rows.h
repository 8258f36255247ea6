// Formats containers, images and volumes as the rows of their `ls` commands and of `system df`.
#pragma once
#include "client/container_types.h"
#include "client/engine_types.h"
#include "client/image_reference.h"
#include "client/image_types.h"

namespace panal::cli {

// Returns the fields that list templates can use.
JsonObject container_row(const client::ContainerSummary& container, bool no_trunc);

// Returns the fields that list templates can use, for the image under one of its references.
JsonObject image_row(const client::ImageSummary& image, const client::ImageReference& reference,
                     bool no_trunc);

// Returns the fields that list templates can use.
JsonObject volume_row(const client::VolumeSummary& volume);

}  // namespace panal::cli
