// The checks that concern services: tasks that are missing or keep failing, updates that do not finish, and
// jobs that fail. They are pure functions, and take time in proportion to the tasks.
#pragma once
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// Reports at most one problem of a service's tasks and one of its update. Tasks that are only starting or
// being replaced are no problem. `report` must already have the problems of the nodes' disks.
void check_services(const Store& store, WallTime now, DoctorReport& report);

}  // namespace panal
