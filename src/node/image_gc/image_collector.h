// Removes old images once the data root's file system reaches the watermark, until it is a few percent below.
//
// An image is removed only if all of these are proven, and it stays in case of any doubt:
// - The swarm fetched it, and no user pulled, built, tagged or loaded it on this node.
// - No container and no build on this node uses it.
// - A manager confirms that no service spec, previous spec or live task refers to it.
// - It can be fetched again, from another node or from its registry.
//
// Owned by the composition root and runs on the loop's thread until the process exits.
//
// A candidate is an image that passes the checks on this node.
#pragma once
#include "node/image_gc/image_census.h"
#include "node/image_gc/image_keeper.h"

namespace panal {

class Containers;

class ImageCollector {
 public:
  struct Dependencies {
    Loop& loop;
    Images& images;
    LayerStore& layers;
    ImagePuller& pull;
    Containers& containers;
    SwarmNode& swarm;
    std::string data_root;
    const int& watermark_percent;  // a reload changes it; 100 turns the removal off
  };
  explicit ImageCollector(Dependencies dependencies);

 private:
  Task<void> run();
  Task<Result<>> collect(std::vector<std::string> candidates);
  Task<Result<>> remove_if_unused(std::string id);
  Task<bool> is_in_registry(std::string id, const CensusResponse& census, std::set<std::string>& unreachable);
  std::vector<std::string> candidates() const;
  bool is_candidate(const std::string& id) const;
  CensusImage describe(const std::string& id) const;
  bool disk_reaches(int percent) const;

  Dependencies deps_;
  ImageCensus census_;
  ImageKeeper keeper_;  // maintains the copies of the images that services still use
  Scope scope_;
};

}  // namespace panal
