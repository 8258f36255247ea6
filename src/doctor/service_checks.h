// Turns the verdicts on services into problems with fixes and causes: tasks that are missing or keep failing,
// updates that do not finish, and jobs that fail. This code does no I/O, and takes time in proportion to the
// tasks. workload_checks.h has the closed ports.
#pragma once
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// Reports at most one problem of a service's tasks and one of its update. Tasks that are only starting or
// being replaced are no problem. `report` must already have the problems of the nodes' disks.
void check_services(const Store& store, WallTime now, DoctorReport& report);

}  // namespace panal
