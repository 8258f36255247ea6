// The ImageCensus finds out whether a service uses a node's images, and whether another node keeps a copy.
// The node sends a request to a manager, which reads its store and queries the other nodes.
//
// The ImageCollector owns it. It serves its two RPC methods for as long as the daemon runs.
#pragma once
#include "engine/images/images.h"
#include "engine/images/peers.h"
#include "model/cluster.h"

namespace panal {

class SwarmNode;

struct CensusImage {
  std::string id;
  ImagePeers::ImageNames names;
};

struct CensusRequest {
  std::vector<CensusImage> images;
  bool find_copies = false;
};

// Lists image IDs. An image that it does not list counts as used.
struct CensusResponse {
  std::vector<std::string> unused;
  std::vector<std::string> kept_elsewhere;  // with `find_copies`, a subset of `unused`
  // Registry domain -> X-Registry-Auth header. Only from the caller's own tasks, so it has them already.
  std::map<std::string, std::string> registry_auth;
};

class ImageCensus {
 public:
  static constexpr size_t kMaxImages = 500;  // in one request

  ImageCensus(SwarmNode& swarm, Images& images);

  // Fails unless a manager that supports the method has caught up with a leader.
  Task<Result<CensusResponse>> query(CensusRequest request);

 private:
  Task<Result<std::string>> on_census(std::string caller, std::string request);
  Task<Result<std::string>> on_copies(std::string request);
  Task<void> find_copies(std::string caller, Node holder, std::string request, std::set<std::string>& kept);

  SwarmNode& swarm_;
  Images& images_;
};

// Returns the IDs of this node's images and multi-platform images that a prune must keep for the swarm: those
// that a service's current or previous spec or a live task names. If no manager responds, it returns all
// images that may exist in no registry. With `among`, it examines only those IDs.
Task<std::set<std::string>> find_service_images(SwarmNode& swarm, const Images& images,
                                                const LayerStore& layers,
                                                const std::set<std::string>* among = nullptr);

}  // namespace panal
