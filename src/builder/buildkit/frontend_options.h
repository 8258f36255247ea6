// Parses the frontend options of a BuildKit build, which carry the flags of `docker build`. Each option takes
// effect, is reported as ignored, or is rejected by name.
#pragma once
#include "builder/request.h"

namespace panal {

using FrontendOptions = std::map<std::string, std::string>;

// Returns "" for an option that is not set.
inline std::string frontend_option(const FrontendOptions& options, const std::string& name) {
  const auto it = options.find(name);
  return it == options.end() ? "" : it->second;
}

struct FrontendBuilds {
  std::vector<BuildRequest> builds;  // one for each platform, at least one
  std::vector<std::string> ignored;  // names of unknown options, which BuildKit ignores too
};

// Applies the options to `base`. A known option that this builder cannot honor is rejected by name.
Result<FrontendBuilds> parse_frontend_options(const FrontendOptions& options, BuildRequest base = {});
// Replaces Git sources that buildx sends as LLB inputs with their URLs, which it also sends. LLB is
// BuildKit's low-level build graph, which this builder does not execute.
FrontendOptions with_git_inputs_as_addresses(FrontendOptions options);
// Rejects every frontend except the Dockerfile frontend.
Result<> check_frontend(const std::string& frontend, const FrontendOptions& options);

}  // namespace panal
