// Finds the parts of Docker that endanger a migrated host, or that only seem to have an effect there.
#pragma once
#include "daemon/config/options.h"
#include "model/doctor_report.h"

namespace panal {

// Returns a warning if Docker's settings were edited during an unfinished migration, or an empty string.
std::string edited_docker_config_warning(const DaemonOptions& options);
std::vector<Problem> find_docker_leftovers(const DaemonOptions& options);

}  // namespace panal
