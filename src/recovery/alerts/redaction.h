// Prepares problems for a message that leaves the swarm. A problem can quote a task's error or a hook's
// output, and those can have anything. It does no I/O.
#pragma once
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// Returns the swarm's secrets and the values of its services' environments.
std::vector<std::string> find_confidential_values(const Store& store);
// Hides the values, except for short ones and the problem's own names, and shortens long texts.
Problem redact_problem(Problem problem, const std::vector<std::string>& values);

}  // namespace panal
