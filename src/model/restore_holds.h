// What a restore from an off-site backup has yet to bring back. A task that needs any of it is scheduled as
// usual, but its node does not receive it. swarm/spec/held_tasks.h applies this.
#pragma once
#include <map>
#include <string>
#include <vector>

namespace panal {

// Each value has the IDs of the nodes that may go ahead:
//   "volume/NAME", "bind/PATH", "image/REFERENCE"  those that already have their copy
//   "task/SERVICE.SLOT"                            those that may run the task; slot 0 stands for all
//   "creation/NAME"                                none, because a node will return with that cluster volume
using RestoreHolds = std::map<std::string, std::vector<std::string>>;

// A swarm that only rehearses a restore has this key for its whole life.
inline constexpr const char* kRehearsalHold = "rehearsal";

}  // namespace panal
