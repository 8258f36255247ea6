// The checks that a manager's store allows for each node: whether it is down, and why, and whether it
// exposes the swarm's ports while it roams. They are pure functions.
#pragma once
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

void check_nodes(const Store& store, DoctorReport& report);

bool has_left_swarm(const Node& node);

// Returns the sorted names of the first few nodes, and the number of the others.
std::string list_node_names(const Store& store, const std::set<std::string>& ids);

}  // namespace panal
