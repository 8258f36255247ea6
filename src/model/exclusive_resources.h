// Finds what the swarm lets two services name, although their tasks may be unable to share it.
#pragma once
#include "model/cluster.h"

namespace panal {

// Whether `after` claims a published port, a writable mount, devices or the host network that `holder` has,
// and that `before` did not claim. `before` is null for a new service.
bool takes_over_from(const ServiceSpec& holder, const ServiceSpec* before, const ServiceSpec& after);

// Whether a container with the mounts `writer` can write to data that one with the mounts `user` has.
bool writes_data_of(const std::vector<Mount>& writer, const std::vector<Mount>& user);

}  // namespace panal
