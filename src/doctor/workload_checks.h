// Turns the findings about containers and closed ports into problems. This code does no I/O.
#pragma once
#include "model/doctor_report.h"
#include "swarm/verdict/findings.h"

namespace panal {

// `store` is null on a node that is no manager.
void check_workloads(const Store* store, const WorkloadFindings& findings, DoctorReport& report);

}  // namespace panal
