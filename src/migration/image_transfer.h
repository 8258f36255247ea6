// Copies images from Docker to Panal, through `save` and `load`.
#pragma once
#include "migration/host.h"

namespace panal::migration {

// Returns the image's ID in Panal, which differs for an image from containerd's store. An image that Panal
// has gets only its names. `image` has the fields of a list entry.
Result<std::string> transfer_image(const client::Client& docker, const client::Client& panal,
                                   const Json& image);

}  // namespace panal::migration
