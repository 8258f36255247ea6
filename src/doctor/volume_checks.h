// The checks of `panal doctor` that concern volumes: cluster volumes that are unavailable or unprotected, and
// tasks that run without the data or the options of their local volumes. They are pure functions.
#pragma once
#include "model/doctor_report.h"
#include "swarm/volumes/summary.h"

namespace panal {

// Also adds a note with the primary, the replicas and their lag for each cluster volume, or a single note if
// there are more than ten.
void check_volumes(const Store& store, const std::vector<VolumeSummary>& volumes, DoctorReport& report);

}  // namespace panal
