// The frontend options of a BuildKit build: the flags of `docker build` as its clients send them.
#pragma once
#include "build/builder.h"

namespace panal {

using KitOptions = std::map<std::string, std::string>;

struct KitRequests {
  std::vector<BuildRequest> builds;  // one for each platform, at least one
  std::vector<std::string> ignored;  // names of unknown options, which BuildKit ignores too
};

/// Applies the options to `base`. A known option that this builder cannot honor is rejected by name.
Result<KitRequests> kit_build_requests(const KitOptions& options, BuildRequest base = {});
/// Replaces Git sources that buildx sends as LLB inputs with their addresses, which it sends too.
KitOptions with_git_inputs_as_addresses(KitOptions options);
/// Rejects every frontend but the Dockerfile's.
Result<> check_frontend(const std::string& frontend, const KitOptions& options);

}  // namespace panal
