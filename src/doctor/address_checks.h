// Judges the floating address from the nodes' reports. These are pure functions.
#pragma once
#include "model/doctor_report.h"
#include "model/floating_address_report.h"
#include "swarm/verdict/findings.h"

namespace panal {

// If the swarm has no address, the holders are the nodes that have yet to give up an earlier one.
AddressReport judge_floating_address(const Store& store, const WorkloadFindings& findings);
void check_floating_address(const Store& store, const WorkloadFindings& findings, DoctorReport& report);

}  // namespace panal
