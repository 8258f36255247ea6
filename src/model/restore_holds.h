// What a restore from an off-site backup has yet to bring back. A task that needs any of it is scheduled as
// usual, but its node does not receive it. swarm/spec/held_tasks.h applies this.
#pragma once
#include <map>
#include <string>
#include <vector>

namespace panal {

// The keys are "volume/NAME", "bind/PATH" and "image/REFERENCE". Each value has the IDs of the nodes that
// already have their copy.
using RestoreHolds = std::map<std::string, std::vector<std::string>>;

}  // namespace panal
