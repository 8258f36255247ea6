// Responds to a sender's ChunkRequest with a replica's data, and with the checksums that its latest snapshot
// has recorded for it.
#pragma once
#include <optional>

#include "io/volume_pool.h"
#include "unpack/volume/confined_tree.h"
#include "unpack/volume/messages.h"

namespace panal::replication {

class ChunkResponder {
 public:
  // `snapshot` may be empty, missing or outdated. The response then has no checksums, or ones that prove
  // nothing.
  ChunkResponder(ConfinedTree& files, VolumeTree snapshot);
  Result<ChunkResponse> respond(const ChunkRequest& request);

 private:
  // Returns the path of a file's clone, or an empty string. Requests come in the order of the manifest,
  // except for hard links, so the search continues where the last one has ended.
  std::string find_clone(const std::string& path);

  ConfinedTree& files_;
  VolumeTree snapshot_;
  Fd manifest_;
  std::optional<ManifestReader> reader_;
  std::optional<FileEntry> entry_;  // The last one of `reader_`.
};

}  // namespace panal::replication
