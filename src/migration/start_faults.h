// Finds the running containers that no engine could start again as they are. It changes nothing.
#pragma once
#include "migration/inventory.h"
#include "migration/survey.h"

namespace panal::migration {

// Checks the mounts, the devices and the containers that each running container or task needs. A path that
// cannot be read is no fault.
std::vector<StartFault> find_start_faults(const Inventory& inventory);

}  // namespace panal::migration
