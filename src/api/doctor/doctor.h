// Handles GET /panal/doctor and GET /panal/problems, which report the problems of this host and, on a
// manager, of the whole swarm.
#pragma once
#include "api/api.h"

namespace panal {

void add_doctor_routes(Api& api, ProblemMonitor& monitor);

}  // namespace panal
