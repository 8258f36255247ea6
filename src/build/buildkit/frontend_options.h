// The frontend options of a BuildKit build: the flags of `docker build` as its clients send them.
#pragma once
#include "build/builder.h"

namespace panal {

using FrontendOptions = std::map<std::string, std::string>;

struct FrontendBuilds {
  std::vector<BuildRequest> builds;  // one for each platform, at least one
  std::vector<std::string> ignored;  // names of unknown options, which BuildKit ignores too
};

/// Applies the options to `base`. A known option that this builder cannot honor is rejected by name.
Result<FrontendBuilds> parse_frontend_options(const FrontendOptions& options, BuildRequest base = {});
/// Replaces Git sources that buildx sends as LLB inputs with their addresses, which it sends too.
FrontendOptions with_git_inputs_as_addresses(FrontendOptions options);
/// Rejects every frontend but the Dockerfile's.
Result<> check_frontend(const std::string& frontend, const FrontendOptions& options);

}  // namespace panal
