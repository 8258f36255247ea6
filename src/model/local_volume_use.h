// The swarm's record of which node has the data of a `local` named volume. The leader writes these records
// (swarm/scheduler/volume_affinity.h). They are members of existing objects, so older managers ignore them.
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

}  // namespace panal
