// Writes the metrics of the list of problems.
#pragma once
#include "api/metrics/exposition.h"
#include "model/doctor_report.h"

namespace panal {

void write_problem_metrics(Exposition& out, const DoctorReport& report);

}  // namespace panal
