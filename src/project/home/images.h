// Chooses the images of a project at its home, and builds and pulls them.
//
//   The service                                            Its image
//   -----------------------------------------------------  ---------------------------------------------
//   has `build`, and is adopted with unchanged sources     that of its container
//   has `build`                                            a new build, which the cache may make the same
//   is deployed with --pull, or has another `pull_policy`  as Compose finds it
//   has the same image reference as at its last run        the one that it had then
//   otherwise                                              as Compose finds it
#pragma once
#include "project/home/safeguards.h"

namespace panal::project {

// The request names the swarm services too, if the home builds their images.
Result<ImageRequest> choose_images(const Candidate& candidate, std::vector<std::string>& warnings);
// It leaves the tags of the services at home where they were, and adds to `tags` what they should become.
Result<ServiceImages> provide_images(const Candidate& candidate, const Store& store,
                                     const ImageRequest& request, std::map<std::string, std::string>& tags);

}  // namespace panal::project
