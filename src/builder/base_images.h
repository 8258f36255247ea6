// Provides the images that a build names in FROM and --from. A missing image comes from another swarm node or
// from its registry. Each image is fetched once for a build, even if several stages need it concurrently.
#pragma once
#include "builder/build_client.h"
#include "builder/deps.h"
#include "builder/request.h"

namespace panal {

class BaseImages {
 public:
  // `client` is null for a classic build.
  BaseImages(BuildDeps& deps, const BuildRequest& request, BuildClient* client,
             std::shared_ptr<CancelToken> cancel)
      : deps_(deps), request_(request), client_(client), cancel_(std::move(cancel)) {}

  // Returns the ID of the named image. It is fetched if it is missing, lacks the platform, or --pull is set.
  Task<Result<std::string>> ensure(std::string name, std::optional<ImagePlatform> platform,
                                   ProgressCallback report);

 private:
  Task<RegistryAuth> credentials_for(std::string domain);

  BuildDeps& deps_;
  const BuildRequest& request_;
  BuildClient* client_;
  std::shared_ptr<CancelToken> cancel_;
  std::set<std::string> pulling_;              // by name and platform
  std::map<std::string, std::string> pulled_;  // image IDs, by the same key
  Event pull_finished_;
};

}  // namespace panal
