// Pulls the image for a slot's next task while the old task still runs. The leader's
// ImagePrefetcher polls it, and requests for the same image share one pull.
#pragma once
#include "engine/images/peers.h"
#include "io/loop.h"

namespace panal {

class PrefetchServer {
 public:
  // Registers the RPC handler. `images` is null if this node cannot pull images.
  PrefetchServer(Loop& loop, Transport& transport, ImagePeers* images, Scope& background);

 private:
  struct Pull {
    std::optional<Result<>> result;
    Event finished;
  };

  Task<Result<std::string>> on_prefetch(std::string bytes);
  Task<void> run_pull(std::string image, std::string registry_auth, std::shared_ptr<Pull> pull);

  Loop& loop_;
  ImagePeers* images_;
  Scope& background_;
  std::map<std::string, std::shared_ptr<Pull>> pulls_;  // By image, until the leader has seen the result.
};

}  // namespace panal
