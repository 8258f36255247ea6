// Builds and pulls the images that a project's services need.
#pragma once
#include "cli/compose/operations/converger.h"

namespace panal::compose {

/// Returns the image ID of each of these services. All builds run first, and IDs are resolved last, because
/// one service may run the image that another one builds.
Result<std::map<std::string, std::string>> ensure_images(const CommandContext& ctx, const Project& project,
                                                         const std::vector<std::string>& services,
                                                         const UpOptions& options);
// Returns the name of a service's image, with the tag "latest" if it has none.
std::string tagged_service_image(const Project& project, const std::string& service);

}  // namespace panal::compose
