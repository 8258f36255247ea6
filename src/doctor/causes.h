// Finds the causes of problems from facts, such as the node that has a task's data. A cause hides its effects
// from the alerts, so a check names none if it is in doubt. This code does no I/O.
#pragma once
#include <set>
#include <string>

#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// Returns false for a node that was removed, because no problem reports it.
bool is_node_down(const Store& store, const std::string& node_id);

// Returns the IDs of the nodes that cannot write to their data roots, according to the report's problems.
std::set<std::string> find_full_disks(const DoctorReport& report);

// Returns the causes for something that needs both the node and its disk.
ProblemCauses causes_on_node(const std::string& node_id);

// Returns the cluster volumes that the spec mounts.
ProblemCauses find_volume_causes(const Store& store, const TaskSpec& spec);

// Returns the nodes that are down, and could otherwise run the spec.
ProblemCauses find_absent_nodes(const Store& store, const TaskSpec& spec);

// Returns the nodes that are down, and have a local volume of the task or the primary of a cluster volume.
ProblemCauses find_absent_data(const Store& store, const ClusterTask& task);

}  // namespace panal
