// Implements userns-remap with one ID-mapped mount of the data root. The overlays of remapped containers are
// built on that mount, so no owner changes on disk. Only root may enter its directory, because the mount
// gives the remapped users root's access.
#pragma once
#include <string>

#include "base/result.h"
#include "model/id_map.h"

namespace panal {

class IdMappedRoot {
 public:
  explicit IdMappedRoot(std::string root) : root_(std::move(root)) {}

  // Replaces the mounts in `dir`. With an empty map, it only removes those of an earlier daemon. The layer
  // store's directories must exist.
  Result<> mount(const IdMap& ids, const std::string& dir);
  // Empty without userns-remap.
  const IdMap& ids() const { return id_map_; }
  // Returns the path under which a file in the data root appears with mapped owners.
  std::string mapped_path(const std::string& path) const;

 private:
  const std::string root_;
  IdMap id_map_;
  std::string mapped_root_;  // Empty without userns-remap.
};

}  // namespace panal
