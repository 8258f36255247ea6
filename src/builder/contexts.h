// The contexts of one build: the main context and those of --build-context. A BuildKit client transfers them
// on demand, and each is loaded only once, even if several stages need it concurrently.
#pragma once
#include "builder/base_images.h"
#include "builder/context_fetcher.h"
#include "io/async_mutex.h"

namespace panal {

class BuildContexts {
 public:
  // `client` is null for a classic build. `platform` selects the image of a named context.
  BuildContexts(Loop& loop, BuildWorkspace& workspace, ContextFetcher& fetcher, BaseImages& base_images,
                BuildClient* client, std::optional<ImagePlatform> platform)
      : loop_(loop),
        workspace_(workspace),
        fetcher_(fetcher),
        base_images_(base_images),
        client_(client),
        platform_(std::move(platform)) {}

  // Sets a main context that is already complete.
  void set_main(BuildContext context);
  // Returns the main context with at least these paths in it, or all of it if `paths` is nullopt. A partial
  // context is transferred only once, so `paths` must list the paths of all steps.
  Task<Result<BuildContext>> load_main(std::optional<std::vector<std::string>> paths);
  // Returns nullopt if no --build-context has this name. Otherwise either `image_id` or `files` is set.
  Task<Result<std::optional<NamedContext>>> find_named(std::string name);

 private:
  enum class State { kNotLoaded, kPartial, kComplete };

  Loop& loop_;
  BuildWorkspace& workspace_;
  ContextFetcher& fetcher_;
  BaseImages& base_images_;
  BuildClient* client_;
  std::optional<ImagePlatform> platform_;
  BuildContext main_;
  State main_state_ = State::kNotLoaded;
  std::map<std::string, BuildContext> downloads_;  // by URL
  AsyncMutex mutex_;
};

}  // namespace panal
