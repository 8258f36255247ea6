// Splits image references as users write them. The daemon validates them.
#pragma once
#include <string>

#include "base/result.h"

namespace panal::client {

struct ImageReference {
  std::string repository, tag, digest;
  std::string to_string() const;
};
// Splits "alpine:3" into {"alpine", "3"}. The tag is empty if the reference has none.
ImageReference split_reference(const std::string& text);
// Like split_reference(), but fails for an empty tag or digest, as in "web:", which an unset variable leaves.
// Use it wherever a missing tag means "latest".
Result<ImageReference> split_checked_reference(const std::string& text);
// Like split_checked_reference(), for the name that a command gives to an image. Such a name cannot have a
// digest.
Result<ImageReference> split_new_image_name(const std::string& text);
// Adds the implied "docker.io/" and "library/" prefixes. A name that has a registry is unchanged, even
// "docker.io/alpine".
std::string qualify_repository(const std::string& repository);

}  // namespace panal::client
