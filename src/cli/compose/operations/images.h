// Builds and pulls the images that a project's services need.
#pragma once
#include <optional>
#include <set>

#include "cli/compose/operations/context.h"
#include "compose/project.h"

namespace panal::compose {

// Returns the build flags for a command's option to hide the build output.
inline std::vector<std::string> quiet_build_flags(bool is_quiet) {
  return is_quiet ? std::vector<std::string>{"--quiet"} : std::vector<std::string>{};
}

// A signal has ended a build. The command exits with 130, like an interrupted `up`.
inline constexpr ErrorReason kBuildInterrupted{"build interrupted"};

// Which entries of `build.platforms` a build produces.
enum class BuildPlatforms {
  kAll,
  kLocal,  // only the one that the service's containers on this daemon use
};

// Builds images with the same builder as `panal build`. Each service is built at most once per instance.
class ImageBuilder {
 public:
  // `flags` are additional build flags, such as --no-cache.
  ImageBuilder(const Context& ctx, const Project& project, std::vector<std::string> flags = {},
               BuildPlatforms platforms = BuildPlatforms::kAll)
      : ctx_(ctx), project_(project), flags_(std::move(flags)), platforms_(platforms) {}

  // The service must have a `build` section. First builds the services that this one uses as additional
  // contexts.
  Result<> build(const std::string& service);

 private:
  Result<> add_platforms(const std::string& service, std::vector<std::string>& argv) const;
  Result<> add_contexts(const std::string& service, const YamlNode& build, std::vector<std::string>& argv);

  const Context& ctx_;
  const Project& project_;
  std::vector<std::string> flags_;
  BuildPlatforms platforms_;
  std::set<std::string> started_;
};

enum class PullPolicy { kMissing, kAlways, kNever, kBuild };
// Parses the value of --pull or `pull_policy`. Returns nullopt for periodic policies and unknown values.
std::optional<PullPolicy> parse_pull_policy(std::string_view text);

struct ImageOptions {
  std::optional<PullPolicy> pull = {};      // overrides each service's pull_policy
  bool force_build = false;                 // builds images even if they exist
  std::set<std::string> always_built = {};  // does that only for these services
  bool allow_build = true;                  // if false, a missing image can only be pulled
  bool quiet_pull = false;
  bool quiet_build = false;
  // The IDs that these services keep, wherever their tags point.
  std::map<std::string, std::string> pinned = {};
};

// The images that a new container of a service gets.
struct ResolvedImages {
  std::string id;
  MountedImages mounted = {};
  std::string manifest_digest = {};  // that of the service's platform, if the image is an index
};

// Builds or pulls the images that these services run or mount, as needed, and returns them by service. All
// builds run first, and IDs are resolved last, because one service may use the image that another one builds.
Result<std::map<std::string, ResolvedImages>> ensure_images(const Context& ctx, const Project& project,
                                                            const std::vector<std::string>& services,
                                                            const ImageOptions& options);
Result<> pull_image(const Context& ctx, const Project& project, const std::string& service, bool is_quiet);
// Whether the daemon has the service's image, for its `platform` if it names one.
Result<bool> has_service_image(const Context& ctx, const Project& project, const std::string& service);
// Returns the name of a service's image, with the tag "latest" if it has none.
std::string tagged_service_image(const Project& project, const std::string& service);

}  // namespace panal::compose
