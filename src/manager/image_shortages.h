// Holds the images of services that have too few copies, in the leader's memory. The leader's ImageKeeper
// records them, and other managers fetch them from the leader.
#pragma once
#include <optional>

#include "manager/leader_queries.h"

namespace panal {

struct ImageShortage {
  enum class Kind {
    kMissing,     // No available node has the image, and its registry did not confirm it.
    kSingleCopy,  // One node has this platform of the image, and the swarm cannot make a second copy.
  };
  Kind kind = Kind::kMissing;
  std::string service, image;
  bool is_previous = false;    // only previous specs name the image
  std::string platform, node;  // for kSingleCopy; `node` is the hostname of the node that has it
  std::string cause;
  WallTime since;
  // For kSingleCopy, the IDs of the nodes that may get a copy. Only the leader knows them.
  std::optional<std::vector<std::string>> targets = {};
};

class ImageShortages {
 public:
  ImageShortages(LeaderQueries& queries, const RaftNode& raft);

  void record(std::vector<ImageShortage> shortages) { shortages_ = std::move(shortages); }
  // Fails if there is no leader.
  Task<Result<std::vector<ImageShortage>>> list();

 private:
  LeaderQueries& queries_;
  const RaftNode& raft_;
  std::vector<ImageShortage> shortages_;
};

}  // namespace panal
