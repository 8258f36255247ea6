// Reports the users, backups and alerts that a node had before it joined a swarm. They are hints, because
// they apply again when the node leaves, and nothing can remove them before.
#pragma once
#include "model/doctor_report.h"
#include "store/objects.h"

namespace panal {

// It omits what the swarm has set up, too. `active` has the swarm's objects, and is empty on a worker.
void check_dormant_objects(const ObjectTable& dormant, const ObjectTable& active, DoctorReport& report);

}  // namespace panal
