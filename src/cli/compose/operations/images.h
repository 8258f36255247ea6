// Builds and pulls the images that a project's services need.
#pragma once
#include <optional>

#include "cli/compose/operations/context.h"
#include "compose/project.h"

namespace panal::compose {

enum class PullPolicy { kMissing, kAlways, kNever, kBuild };
// Parses the value of --pull or `pull_policy`. Returns nullopt for periodic policies and unknown values.
std::optional<PullPolicy> parse_pull_policy(std::string_view text);

struct ImageOptions {
  std::optional<PullPolicy> pull = {};  // overrides each service's pull_policy
  bool force_build = false;             // builds images even if they exist
  bool allow_build = true;              // if false, a missing image can only be pulled
  bool quiet_pull = false;
  bool quiet_build = false;
};

// Builds or pulls the images of these services as needed, and returns the image ID of each service. All
// builds run first, and IDs are resolved last, because one service may run the image that another one builds.
Result<std::map<std::string, std::string>> ensure_images(const Context& ctx, const Project& project,
                                                         const std::vector<std::string>& services,
                                                         const ImageOptions& options);
Result<> pull_image(const Context& ctx, const Project& project, const std::string& service, bool is_quiet);
// Returns the name of a service's image, with the tag "latest" if it has none.
std::string tagged_service_image(const Project& project, const std::string& service);

}  // namespace panal::compose
