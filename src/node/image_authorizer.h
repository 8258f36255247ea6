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

  // Succeeds if a current or planned task of the node runs the image, or if the manager is too old to check
  // that.
  Task<Result<>> authorize(std::string node_id, ImagePeers::ImageNames names);
  // Returns the platform that the node has reported to the managers. It selects the variant of a
  // multi-platform image for a peer whose request names no platform.
  Task<Result<ImagePlatform>> platform_of(std::string node_id);

 private:
  Task<Result<std::string>> call_manager(std::string method, std::string request);
  Task<Result<std::string>> on_node_platform(std::string node_id);
  Task<Result<std::string>> on_needs_image(std::string request);

  SwarmNode& swarm_;
};

}  // namespace panal
