// Handles GET /panal/ingress. A manager reports the routes of all services, and every node those of its own
// standalone containers.
#pragma once
#include "api/api.h"
#include "model/ingress_report.h"
#include "swarm/verdict/findings.h"

namespace panal {

// Returns the routes that this node knows, with their state. Without a leader, the report has a note and
// lacks the state of the other nodes.
Task<IngressReport> collect_ingress_report(ApiDeps& deps);

// Sets RouteReport::avoids_closed_port.
void mark_routes_with_open_ports(ApiDeps& deps, const WorkloadFindings& findings, IngressReport& report);

}  // namespace panal
