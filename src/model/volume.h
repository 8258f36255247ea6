// The record that a node stores for each of its volumes. model/cluster_volume.h has the volumes of the swarm.
#pragma once
#include <map>
#include <string>

#include "base/time.h"

namespace panal {

// On a volume that has the data which a restore has replaced. The value names the restored volume.
inline constexpr const char* kReplacedDataLabel = "panal.before-restore-of";

struct Volume {
  std::string name, driver = "local", mountpoint;
  WallTime created;
  std::map<std::string, std::string> labels, options;
  bool anonymous = false;
  // For an anonymous volume: the ID of the container that it was created for and is removed with.
  std::string owner_container;
};

}  // namespace panal
