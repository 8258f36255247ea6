// Turns the state of a whole restore into entries of the list of problems. It does no I/O.
#pragma once
#include "model/backups.h"
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// `store` is null outside a swarm. `report` must already have the problems of the services.
void check_restore(const RestoreState& restore, const Store* store, DoctorReport& report);

}  // namespace panal
