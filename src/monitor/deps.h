// The components that the monitors observe. They all outlive the monitors.
#pragma once
#include "engine/containers/containers.h"
#include "engine/disk/disk_usage.h"
#include "node/swarm_node.h"

namespace panal {

struct MonitorDeps {
  Loop& loop;
  Entropy& entropy;
  Containers& containers;
  Networks& networks;
  Volumes& volumes;
  DiskUsage& disk;
  SwarmNode& swarm;
  std::string node_name, data_root;
};

}  // namespace panal
