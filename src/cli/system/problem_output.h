// Reads the output of the failing workloads in a list of problems. Whatever cannot be read is left out.
#pragma once
#include "client/client.h"
#include "model/doctor_report.h"

namespace panal::cli {

// Returns the lines, ready for a terminal. Only its own node has the output of a container that is no task.
std::vector<std::string> read_problem_output(const client::Client& client, const Problem& problem);

}  // namespace panal::cli
