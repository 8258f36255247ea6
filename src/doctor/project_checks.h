// Reports the projects whose home has gone, that also run on another node, or whose containers were changed
// outside a deployment, and says what a drain or a removal of a home means. This code does no I/O.
#pragma once
#include "model/doctor_report.h"
#include "swarm/verdict/findings.h"

namespace panal {

void check_projects(const Store& store, const WorkloadFindings& findings, WallTime now, DoctorReport& report);

// Returns a phrase such as "the home of the project shop", or an empty string if the node is no home.
std::string describe_home_role(const Store& store, const Node& node);
// Fails if the node is a home.
Result<> check_is_no_home(const Store& store, const Node& node);
// These two return a warning about a node that is a home.
std::string describe_home_drain(const Store& store, const Node& node);
std::string describe_home_removal(const Store& store, const Node& node);

}  // namespace panal
