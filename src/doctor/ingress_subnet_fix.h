// Builds the commands that move the ingress network to another subnet. A node can only report that the
// network overlaps one of its routes, because the commands depend on the services. This code does no I/O.
#pragma once
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// Replaces the fix of each such problem in the list, unless the address pool has no other subnet.
void add_ingress_subnet_fix(const Store& store, std::vector<Problem>& problems);

}  // namespace panal
