// The checks that a manager's store allows for each node: whether it is down, and why, and whether it
// exposes the swarm's ports while it roams. They are pure functions.
#pragma once
#include "model/doctor_report.h"
#include "store/store.h"
#include "swarm/spec/roaming_label.h"

namespace panal {

void check_nodes(const Store& store, DoctorReport& report);

bool has_left_swarm(const Node& node);

// Both return the first few names in order, and the number of the others.
std::string list_first_names(std::vector<std::string> names);
std::string list_node_names(const Store& store, const std::set<std::string>& ids);

}  // namespace panal
