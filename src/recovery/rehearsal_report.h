// Adds what a test restore leaves out on purpose to the report of `doctor`.
#pragma once
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// Adds notes, which replace the problems of the services that it does not run. `store` may be null.
void report_rehearsal(const Store* store, DoctorReport& report);

}  // namespace panal
