// The BuildClient for one platform of a solve. It maps each request of the build to a service of the client's
// session, and resolves the forms of --build-context.
//
// A bake is a run of `buildx bake`, whose builds can use each other's results.
#pragma once
#include "builder/buildkit/client_directories.h"
#include "builder/buildkit/deps.h"
#include "builder/buildkit/remote_cache.h"

namespace panal {

// The result of a solve. Another build of the same bake may hold it as an input and wait until it is
// finished.
struct SolveOutcome {
  bool finished = false;
  std::vector<ImagePusher::PlatformImage> images;  // empty if the build failed
  Error error;
  std::vector<std::unique_ptr<Images::Pin>> pins;
  Event changed;
};

using SolveInputs = std::map<std::string, std::shared_ptr<SolveOutcome>>;  // by input name

class ClientInputs final : public BuildClient {
 public:
  // The state that all platforms of a solve share.
  struct Shared {
    BuildKitDeps& deps;
    std::shared_ptr<BuildKitSession> session;
    const FrontendOptions& options;
    const SolveInputs& inputs;
    ClientDirectories& directories;
    RemoteCaches& caches;
    const std::vector<RemoteCacheOptions>& cache_imports;
    CancelToken& cancel;
  };
  ClientInputs(Shared shared, ImagePlatform platform)
      : shared_(std::move(shared)), platform_(std::move(platform)) {}

  Task<Result<BuildContext>> load_context(std::optional<std::vector<std::string>> paths) override;
  Task<Result<std::optional<NamedContext>>> find_named_context(std::string name) override;
  Task<Result<std::optional<std::string>>> get_secret(std::string id) override;
  Task<Result<std::unique_ptr<LocalListener>>> forward_ssh_agent(std::string id, std::string path) override;
  Task<std::vector<CacheImage>> import_caches() override;
  Task<Result<RegistryAuth>> get_credentials(std::string registry) override;

 private:
  Task<Result<std::string>> wait_for_input(std::string input);

  Shared shared_;
  ImagePlatform platform_;
};

}  // namespace panal
