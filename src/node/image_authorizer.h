// Authorizes image transfers between nodes. A worker may download only the images of its own tasks, so the
// node that has the image checks with a manager first. This class is both sides of that check.
#pragma once
#include "engine/images/peers.h"

namespace panal {

class SwarmNode;

class ImageAuthorizer {
 public:
  // Registers the RPC handler.
  explicit ImageAuthorizer(SwarmNode& swarm);

  // Succeeds if a current or planned task of the node runs the image.
  Task<Result<>> authorize(std::string node_id, ImagePeers::ImageNames names);

 private:
  Task<Result<std::string>> call_manager(std::string method, std::string request);
  Task<Result<std::string>> on_needs_image(std::string request);

  SwarmNode& swarm_;
};

}  // namespace panal
