// A node's part in keeping two copies of an image: it reports which images it has, lets another node download
// one, and downloads one itself. This class is both sides of these calls, which the leader's ImageKeeper
// makes. It serves them for as long as the daemon runs.
#pragma once
#include "engine/images/images.h"
#include "node/image_gc/copy_plan.h"

namespace panal {

class SwarmNode;

// Returns nullopt if this node has no image under the reference.
std::optional<HeldImage> find_held_image(const Images& images, const std::string& reference);

class ImageHolder {
 public:
  static constexpr size_t kMaxReferences = 10'000;  // in one request

  ImageHolder(SwarmNode& swarm, const Images& images, std::string data_root);

  // Returns what the node has under these references.
  Task<Result<std::map<std::string, HeldImage>>> list(Node node, std::vector<std::string> references);
  // Copies the variant from `source` to `target`, and returns when the target has stored it.
  Task<Result<>> copy(Node source, Node target, std::string reference, ScarceVariant variant);

 private:
  using Method = Task<Result<std::string>> (ImageHolder::*)(std::string request);
  Task<Result<std::string>> call(Node node, std::string name, Method method, std::string request,
                                 Duration timeout);
  Task<Result<std::string>> on_list(std::string request);
  Task<Result<std::string>> on_share(std::string request);
  Task<Result<std::string>> on_copy(std::string request);

  SwarmNode& swarm_;
  const Images& images_;
  const std::string data_root_;
};

}  // namespace panal
