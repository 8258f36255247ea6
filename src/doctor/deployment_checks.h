// Reports the deployments of stacks that have failed or are overdue, which may have no client.
// This code does no I/O. docs/reference/problems.md has the same rules as a table.
#pragma once
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// Reports at most one failed and one overdue deployment of each stack. `report` must already have the
// problems of the services.
void check_deployments(const Store& store, WallTime now, DoctorReport& report);

}  // namespace panal
