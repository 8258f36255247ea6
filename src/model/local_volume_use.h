// What the swarm stores about `local` named volumes: which node has the data
// (swarm/scheduler/volume_affinity.h), and which have outdated options. Both are members of existing objects,
// so older managers ignore them.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace panal {

// States that a service last ran with the volume on one node. Services may use the same volume name on
// different nodes, so there is one record for each volume and service.
struct LocalVolumeUse {
  std::string volume, service;  // both are names, so the record applies again to a recreated service
  uint64_t index = 0;           // the Raft index when the use began; orders records without a clock
  // The hostname of the node that used the volume before this one; empty if there was none.
  std::string previous_hostname = {};
  // Set only after the node was removed from the swarm (ClusterSettings::lost_volumes).
  std::string hostname = {};
  // The IDs of the nodes that still have the service's earlier data, until it is removed or dismissed.
  std::vector<std::string> left_on = {};
  bool operator==(const LocalVolumeUse&) const = default;
};

template <class A>
void fields(A& a, LocalVolumeUse& use) {
  a("Volume", use.volume);
  a("Service", use.service);
  a("Index", use.index);
  a.opt("PreviousHostname", use.previous_hostname);
  a.opt("Hostname", use.hostname);
  a.opt("LeftOn", use.left_on);
}

// A volume of a running task that has other options than the task's mount. The node reports it.
struct OutdatedTaskVolume {
  std::string name;
  bool has_device = false;  // Its data is on a device, such as an NFS server, and survives its removal.
  bool operator==(const OutdatedTaskVolume&) const = default;
};
constexpr size_t kMaxOutdatedVolumes = 32, kMaxOutdatedVolumeNameBytes = 256;  // for one task

template <class A>
void fields(A& a, OutdatedTaskVolume& volume) {
  a("Name", volume.name);
  a.opt("HasDevice", volume.has_device);
}

}  // namespace panal
