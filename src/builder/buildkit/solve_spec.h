// Parses a solve request into the builds to run and the destinations of their results. It rejects unsupported
// combinations before any file is transferred.
#pragma once
#include "builder/buildkit/frontend_options.h"
#include "builder/buildkit/outputs.h"
#include "builder/buildkit/remote_cache.h"

namespace panal {

struct SolveSpec {
  std::vector<BuildRequest> builds;  // one for each platform, at least one
  std::vector<BuildOutput> outputs;
  std::vector<RemoteCacheOptions> cache_exports, cache_imports;
  std::vector<std::string> warnings;  // about options that have no effect

  bool is_multi_platform() const { return builds.size() > 1; }
};

// `defaults` holds the parameters that the frontend options do not replace.
Result<SolveSpec> parse_solve_spec(const buildkit::SolveRequest& request, const FrontendOptions& options,
                                   BuildRequest defaults);

}  // namespace panal
