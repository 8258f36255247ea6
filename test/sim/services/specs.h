// Generates random service specs, with any mode, image, restart policy, and update and rollback settings.
#pragma once
#include "sim/random.h"
#include "store/store.h"

namespace panal::sim {

// Returns a spec without a name. It may refer to the networks, secrets and configs in `store`. The mode is
// random unless it is given.
ServiceSpec random_spec(Random& random, const Store& store, std::optional<ServiceMode> mode = std::nullopt);
// Whether the service's tasks run until they are stopped. Other services need not have a running task in
// every slot.
bool runs_indefinitely(const ServiceSpec& spec);

// Returns a `local` volume or a writable bind mount.
Mount random_data_mount(Random& random);

}  // namespace panal::sim
