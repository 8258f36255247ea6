// Translates the user and group IDs in a file's metadata between the host and its containers, for
// userns-remap. Streams and backups hold the IDs as containers see them, so nodes with different maps can
// exchange them.
//
// The translation swaps the two ranges, so that an ID outside the map also survives a round trip.
#pragma once
#include "filetree/file_entry.h"
#include "model/id_map.h"

namespace panal {

class OwnerMap {
 public:
  explicit OwnerMap(IdMap ids = {}) : ids_(std::move(ids)) {}
  // Both translate the owner, the IDs in ACLs and the root ID of file capabilities.
  void to_container(FileEntry& entry) const;
  void to_host(FileEntry& entry) const;

 private:
  IdMap ids_;
};

}  // namespace panal
