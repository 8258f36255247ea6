// Handles GET /panal/doctor, which reports the problems of this host and, on a manager, of the whole swarm.
#pragma once
#include "api/doctor/node_inspector.h"

namespace panal {

void add_doctor_route(Api& api, NodeInspector& inspector, Crypto& crypto);

}  // namespace panal
