// Builds the images of a project's services with the same builder as `panal build`. Each service is built at
// most once per instance.
#pragma once
#include <set>

#include "cli/compose/operations/context.h"
#include "compose/project.h"

namespace panal::compose {

// Returns the build flags for a command's option to hide the build output.
inline std::vector<std::string> quiet_build_flags(bool is_quiet) {
  return is_quiet ? std::vector<std::string>{"--quiet"} : std::vector<std::string>{};
}

class ImageBuilder {
 public:
  // `flags` are additional build flags, such as --no-cache.
  ImageBuilder(const Context& ctx, const Project& project, std::vector<std::string> flags = {})
      : ctx_(ctx), project_(project), flags_(std::move(flags)) {}

  // First builds the services that this one uses as additional contexts.
  Result<> build(const std::string& service);

 private:
  Result<> add_contexts(const std::string& service, const YamlNode& build, std::vector<std::string>& argv);

  const Context& ctx_;
  const Project& project_;
  std::vector<std::string> flags_;
  std::set<std::string> started_;
};

}  // namespace panal::compose
