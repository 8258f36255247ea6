// What users ask of services: any mode and image, any restart policy, any setting of updates and rollbacks.
#pragma once
#include "sim/random.h"
#include "store/store.h"

namespace panal::sim {

/// Without a name. `store`: the networks, secrets and configs that it may use.
ServiceSpec random_spec(Random& random, const Store& store);
/// Do its tasks run until somebody stops them? Others need not run in every slot.
bool runs_indefinitely(const ServiceSpec& spec);

}  // namespace panal::sim
