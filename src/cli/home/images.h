// Chooses the images of a project at its home, and builds and pulls them.
//
//   The service                                            Its image
//   -----------------------------------------------------  ---------------------------------------------
//   has `build`, and is adopted with unchanged sources     that of its container
//   has `build`                                            a new build, which the cache may make the same
//   is deployed with --pull, or has another `pull_policy`  as Compose finds it
//   has the same image reference as before                 the one that it had
//   otherwise                                              as Compose finds it
#pragma once
#include "cli/home/safeguards.h"

namespace panal::home {

using ImageIds = std::map<std::string, std::string>;  // by service

// Returns the services at home that need neither a build nor a pull. In a dry run, that is all of them.
ImageIds find_kept_images(const compose::Context& ctx, const Candidate& candidate,
                          std::vector<std::string>& warnings);
bool needs_registry(const Candidate& candidate, const ImageIds& kept);
// Returns the images of all services at home, and of the swarm services that it has built. `sources` is the
// project to build from.
Result<ImageIds> provide_images(const compose::Context& ctx, const Candidate& candidate,
                                const compose::Project& sources, const ImageIds& kept);

// Whether the node has the image, and no registry has provided it.
bool is_local_only(const compose::Context& ctx, const std::string& image_id);

}  // namespace panal::home
